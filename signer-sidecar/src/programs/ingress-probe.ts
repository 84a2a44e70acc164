import { writeFileSync } from 'node:fs';
import type { IngressProbeFindings } from '@quorum-operator/common/contracts/evidence.ts';
import { reach, reachRequest } from '../server/evidence/reach.ts';

/** The kubelet copies up to 4 KiB of this file into the pod's status. */
const TERMINATION_LOG = '/dev/termination-log';

/**
 * `outsider`: the network probe. Connects to each target in OUTSIDER_TARGETS (`address port` per line) and reports the
 * results in its termination message.
 * @throws Error for a malformed target
 */
export async function runIngressProbe(
  text: string,
  write = (line: string) => writeFileSync(TERMINATION_LOG, line),
): Promise<void> {
  const targets = text
    .trim()
    .split('\n')
    .map((line) => {
      const [address = '', port] = line.split(' ');
      return reachRequest.shape.targets.element.parse({ address, port: Number(port) });
    });
  const found = await reach(targets, 3_000);
  const indices = (outcome: string) => found.flatMap((one, index) => (one.outcome === outcome ? [index] : []));
  const findings: IngressProbeFindings = { open: indices('open'), closed: indices('closed') };
  write(JSON.stringify(findings));
}
