import { readFileSync, writeFileSync } from 'node:fs';
import { checkConfigSchema } from '@quorum-operator/common/contracts/signer-check.ts';
import { checkModule } from '../features/hsm-check/check.ts';
import { CHECK_TIMES, loadModule } from '../features/hsm-check/load-step.ts';
import { terminationMessage } from '../features/hsm-check/termination-message.ts';

/** `hsm-check --config F`: the Job of `kubectl quorum signer check`. The operator reads its termination message. */
export async function runHsmCheck(configFile: string, terminationLog = '/dev/termination-log'): Promise<void> {
  // As PID 1, the process would otherwise ignore the signal and could still log in.
  process.once('SIGTERM', () => process.exit(1));
  const config = checkConfigSchema.parse(JSON.parse(readFileSync(configFile, 'utf8')));
  const { findings } = await checkModule(config, CHECK_TIMES, (progress) =>
    writeFileSync(terminationLog, terminationMessage(progress)),
  );
  for (const finding of findings) process.stdout.write(`${JSON.stringify(finding)}\n`);
}

/**
 * `hsm-wait MODULE ENVIRONMENT`: waits until the module's daemon reports a token. Always succeeds, because the next
 * container reports the error.
 * @param environment JSON object with the module's variables
 */
export async function runHsmWait(modulePath: string, environment: string): Promise<void> {
  const loaded = await loadModule(modulePath, JSON.parse(environment) as Record<string, string>, CHECK_TIMES);
  const found = loaded.kind === 'loaded' ? `Tokens reported by the module: ${loaded.tokens.length}.` : loaded.problem;
  process.stdout.write(`${found}\n`);
}
