import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { TokenKey } from '@quorum-operator/common/contracts/token-file.ts';
import type { NetworkHsm, NetworkToken } from '../network-hsm/network-hsm.ts';

/** Uses a child process, because a process can initialize only one module. */
export async function makeNetworkKeys(
  device: Pick<NetworkHsm, 'modulePath' | 'environment'>,
  token: NetworkToken,
  names: readonly string[],
): Promise<TokenKey[]> {
  const request = {
    modulePath: device.modulePath,
    token: { label: token.label, serial: token.serial },
    pin: token.pin,
    keys: names.map((name) => ({ name, label: name })),
  };
  const program = fileURLToPath(new URL('./network-fixture-main.ts', import.meta.url));
  const env = { NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE, ...device.environment };
  const child = spawn(process.execPath, [program], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  let text = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    text += chunk;
  });
  child.stdin.end(JSON.stringify(request));
  const [code] = await once(child, 'close');
  if (code !== 0) throw new Error(`keys could not be made: exit code ${code}`);
  return JSON.parse(text) as TokenKey[];
}
