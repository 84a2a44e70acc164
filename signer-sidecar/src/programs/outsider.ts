import { writeFileSync } from 'node:fs';
import type { OutsiderFindings } from '@quorum-operator/common/contracts/evidence.ts';
import { reach, reachRequest } from '../server/evidence/reach.ts';

/** The kubelet shows what is written here in the status of the pod; 4 KiB at most. */
const TERMINATION_LOG = '/dev/termination-log';

/**
 * `outsider`: tries the connections in OUTSIDER_TARGETS (`address port`, one a line), says what came of them, and ends.
 * @throws Error when a target is none
 */
export async function runOutsider(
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
  const findings: OutsiderFindings = { open: indices('open'), closed: indices('closed') };
  write(JSON.stringify(findings));
}
