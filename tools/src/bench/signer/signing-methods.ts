import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { startHsm } from '@quorum-operator/signer-sidecar/adapters/hsm/client.ts';
import { softHsmConfigFile } from '@quorum-operator/signer-sidecar/adapters/hsm/softhsm.ts';
import type { HsmClient } from '@quorum-operator/signer-sidecar/adapters/hsm/types.ts';
import { signTransaction } from '@quorum-operator/signer-sidecar/features/accounts/sign.ts';
import type { TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { pino } from 'pino';
import { cpuSecondsOf, descendants } from '../processes.ts';
import type { EthersStart } from './ethers-main.ts';
import { type Sample, sample } from './sample.ts';
import { CHAIN_ID, DATA, GAS, TO } from './transactions.ts';

export interface SigningMethod {
  measure(signatures: number): Promise<Sample>;
  stop(): Promise<void>;
}

/** Concurrent signatures, as at a gateway with many users. */
export const IN_FLIGHT = 64;

/** Signs with the C baseline. The token must be unpacked. */
export function baselineMethod(program: string, token: TestToken): SigningMethod {
  const { modulePath, tokenLabel, tokenSerial, pinFile } = token.options;
  const env = { ...process.env, SOFTHSM2_CONF: softHsmConfigFile(token.options.softhsm!.directory) };
  return {
    async measure(signatures) {
      const threads = String(availableParallelism());
      const args = [modulePath, tokenLabel, tokenSerial, pinFile, threads, String(signatures)];
      return JSON.parse((await run(program, args, { env, timeoutMs: 120_000 })).stdout) as Sample;
    },
    stop: async () => {},
  };
}

export interface InProcess {
  readonly signOnly: SigningMethod;
  readonly transaction: SigningMethod;
}

/** Signs bare digests or whole transactions with the sidecar's HSM client and its child process. */
export async function inProcessMethods(token: TestToken): Promise<InProcess> {
  const before = new Set(descendants(process.pid));
  const hsm: HsmClient = await startHsm(token.options, pino({ level: 'silent' }));
  await poll(() => hsm.ready(), { timeoutMs: 60_000, what: 'the HSM process' });
  const children = descendants(process.pid).filter((pid) => !before.has(pid));
  const { id: keyId, address } = hsm.keys()[0]!;
  const account = { name: 'default', keyId, address: address.toLowerCase() };
  const body = { type: 0 as const, chainId: CHAIN_ID, gas: GAS, gasPrice: 0n, to: TO, value: 0n, data: DATA };
  const cpu = () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6 + cpuSecondsOf(children);
  };
  const signingMethod = (one: (index: number) => Promise<unknown>): SigningMethod => ({
    measure: (signatures) => sample(signatures, cpu, () => inParallel(signatures, IN_FLIGHT, one)),
    stop: () => hsm.stop(),
  });
  return {
    signOnly: signingMethod(() => hsm.sign(keyId, randomBytes(32))),
    transaction: signingMethod((nonce) => signTransaction(hsm, account, body, nonce)),
  };
}

/** Signs with ethers-main.ts. The token must be unpacked. With `article`, each request derives a key and logs in. */
export function ethersMethod(token: TestToken, article: boolean): SigningMethod {
  const program = fileURLToPath(new URL('./ethers-main.ts', import.meta.url));
  const env = { ...process.env, SOFTHSM2_CONF: softHsmConfigFile(token.options.softhsm!.directory) };
  const child: ChildProcess = spawn(process.execPath, [program], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface({ input: child.stdout! })[Symbol.asyncIterator]();
  const start: EthersStart = { options: token.options, key: token.record.keys[0]!, article };
  child.stdin!.write(`${JSON.stringify(start)}\n`);
  return {
    async measure(signatures) {
      child.stdin!.write(`${JSON.stringify({ signatures })}\n`);
      const { value, done } = await lines.next();
      if (done === true) throw new Error('the ethers process ended');
      return JSON.parse(value) as Sample;
    },
    async stop() {
      const ended = once(child, 'exit');
      child.stdin!.end();
      await ended;
    },
  };
}
