/** Watches the file that lists the organization's other gateways, so that adding a node restarts no gateway. */
import { type OtherGateway, otherGatewaysSchema } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { BoundCa } from '@quorum-operator/common/contracts/tenants.ts';
import type { Logger } from 'pino';
import { type PolledFile, pollJsonFile } from '../../../base/polled-file.ts';

/** Calls `apply` at once if the file exists, and on every change. An invalid file leaves the previous list in place. */
export function pollGatewaysFile(
  file: string,
  apply: (gateways: OtherGateway[], host?: BoundCa) => void,
  log: Logger,
  pollMs?: number,
): PolledFile {
  return pollJsonFile(
    file,
    otherGatewaysSchema,
    ({ doors: gateways, host }) => {
      apply(gateways, host);
      log.info(
        { doors: gateways.map(({ name }) => name), host: host?.organization },
        "loaded the list of the organization's other gateways",
      );
    },
    (error) => log.error({ err: error, file }, 'failed to load the list of other gateways; keeping the previous list'),
    pollMs,
  );
}
