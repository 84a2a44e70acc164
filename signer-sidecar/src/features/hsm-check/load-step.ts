import { setTimeout as sleep } from 'node:timers/promises';
import type { TokenName } from './probe-messages.ts';
import { runProbeProcess } from './probe-process.ts';

export interface CheckTimes {
  /** Deadline of one PKCS#11 call. */
  readonly callMs: number;
  /** Deadline for a vendor daemon to make a token visible. */
  readonly daemonMs: number;
}

/** A signature may take 60 s (`signTimeoutSeconds`), and so may an RSA key on a small device. */
export const CHECK_TIMES: CheckTimes = { callMs: 75_000, daemonMs: 45_000 };

export type Loaded =
  | { readonly kind: 'loaded'; readonly description: string; readonly tokens: readonly TokenName[] }
  | { readonly kind: 'failed'; readonly problem: string };

/** Loads the module and lists its tokens, without a login. Retries for `daemonMs` while the module reports none. */
export async function loadModule(
  modulePath: string,
  environment: Readonly<Record<string, string>>,
  { callMs, daemonMs }: CheckTimes,
): Promise<Loaded> {
  const end = performance.now() + daemonMs;
  for (;;) {
    let message = '';
    let tokens: readonly TokenName[] | undefined;
    const { died, output } = await runProbeProcess({ kind: 'load', modulePath }, environment, callMs, (event) => {
      if (event.kind === 'finding') message = event.finding.message;
      if (event.kind === 'tokens') tokens = event.tokens;
    });
    const waitingHelps = !tokens?.length && !message.includes('cannot be loaded');
    if (!waitingHelps || performance.now() >= end) {
      if (tokens) return { kind: 'loaded', description: message, tokens };
      return { kind: 'failed', problem: `${died?.message ?? message}${output && ` The module printed: ${output}`}` };
    }
    await sleep(1_000);
  }
}
