import { TESSERA_SIDECAR } from '@quorum-operator/common/base/names.ts';
import { readTesseraSidecarConfig } from '@quorum-operator/common/contracts/tessera-sidecar-config.ts';
import { createLogger } from '../base/log.ts';
import { startTesseraSidecar } from '../server/tessera-sidecar/server.ts';

/** `companion --config F`: runs until SIGTERM or SIGINT. */
export async function runTesseraSidecar(configFile: string): Promise<void> {
  const log = createLogger('info', TESSERA_SIDECAR);
  const tesseraSidecar = await startTesseraSidecar(readTesseraSidecarConfig(configFile), log);
  await new Promise<void>((resolve) => {
    process.once('SIGTERM', resolve);
    process.once('SIGINT', resolve);
  });
  await tesseraSidecar.stop();
}
