/** The steps of `kubectl quorum signer check`, in order. This process never loads the module. */
import { existsSync } from 'node:fs';
import {
  type CheckConfig,
  type CheckProgress,
  type PinOutcome,
  TOKEN_ROLES,
  type TokenRole,
} from '@quorum-operator/common/contracts/signer-check.ts';
import { softHsmConfigFile, unpackSoftHsm, writeSoftHsmConfig } from '../../adapters/hsm/softhsm.ts';
import { evaluateLibraries, evaluateSeparationWithoutKeys, loadAdvice, selectToken } from './evaluations.ts';
import { type CheckTimes, loadModule } from './load-step.ts';
import { type Emit, stepsOf, type TokenName } from './probe-messages.ts';
import { runProbeProcess, traceLibraries } from './probe-process.ts';

interface Run {
  readonly config: CheckConfig;
  readonly environment: Readonly<Record<string, string>>;
  readonly times: CheckTimes;
  readonly progress: CheckProgress;
  readonly emit: Emit;
  setPin(role: TokenRole, outcome: PinOutcome): void;
}

/** @param save called synchronously after each change, and before each login */
export async function checkModule(
  config: CheckConfig,
  times: CheckTimes,
  save: (progress: CheckProgress) => void,
): Promise<CheckProgress> {
  const progress: CheckProgress = { complete: false, pins: { account: 'untried', service: 'untried' }, findings: [] };
  save(progress);
  const run: Run = {
    config,
    times,
    progress,
    environment: await prepareEnvironment(config),
    emit(event) {
      if (event.kind !== 'finding') return;
      progress.findings.push(event.finding);
      save(progress);
    },
    setPin(role, outcome) {
      progress.pins[role] = outcome;
      save(progress);
    },
  };
  const tokens = await checkLoading(run);
  if (tokens) await checkTokens(run, tokens);
  progress.complete = true;
  save(progress);
  return progress;
}

async function prepareEnvironment({ environment, softhsm }: CheckConfig): Promise<Record<string, string>> {
  if (!softhsm) return environment;
  if (existsSync(softhsm.archiveFile)) await unpackSoftHsm(softhsm.archiveFile, softhsm.directory);
  else writeSoftHsmConfig(softhsm.directory);
  return { ...environment, SOFTHSM2_CONF: softHsmConfigFile(softhsm.directory) };
}

/** @returns the module's tokens, or undefined if it does not load */
async function checkLoading({ config, environment, times, emit }: Run): Promise<readonly TokenName[] | undefined> {
  const { report } = stepsOf(emit);
  const daemonMs = config.daemon ? times.daemonMs : 0;
  const loaded = await loadModule(config.modulePath, environment, { ...times, daemonMs });
  if (loaded.kind === 'loaded') {
    report('load', 'pass', loaded.description);
    report('libraries', ...evaluateLibraries('', ''));
    return loaded.tokens;
  }
  const libraries = evaluateLibraries(traceLibraries(config.modulePath, environment), loaded.problem);
  const advice = libraries[0] === 'fail' ? 'See step libraries.' : loadAdvice(loaded.problem, config.daemon);
  report('load', 'fail', loaded.problem, advice);
  report('libraries', ...libraries);
  return undefined;
}

async function checkTokens(run: Run, tokens: readonly TokenName[]): Promise<void> {
  const { config, emit, progress } = run;
  if (config.softhsm && tokens.length === 0) {
    stepsOf(emit).report('token', 'skip', 'The token Job has not created the SoftHSM tokens yet.');
    return;
  }
  const [account, service] = TOKEN_ROLES.map((role) => {
    const { token, evaluation } = selectToken(tokens, config[role], role, config.daemon);
    stepsOf(emit, role).report('token', ...evaluation);
    return token;
  });
  const oneToken = account !== undefined && account === service;
  // The service PIN goes first: the account PIN in the Secret is outdated after a rotation.
  if (service) await checkToken(run, 'service', service);
  if (oneToken && (progress.pins.service === 'refused' || progress.pins.service === 'unknown')) {
    const message = 'account-pin was not tried, because the token may share one failed-login counter among all users.';
    stepsOf(emit, 'account').report('login', 'skip', message);
  } else if (account) {
    await checkToken(run, 'account', account);
  }
  if (account && service && config.account.keys.length === 0) {
    stepsOf(emit).report('separation', ...evaluateSeparationWithoutKeys(oneToken));
  }
}

async function checkToken(run: Run, role: TokenRole, token: TokenName): Promise<void> {
  const { config, environment, times, emit, setPin } = run;
  const { pin } = config[role];
  if (pin.kind === 'withheld') return emit({ kind: 'finding', finding: pin.finding });
  // Recorded first, in case the container is killed between the attempt and its event.
  setPin(role, 'unknown');
  let outcome: PinOutcome = 'untried';
  // The module's output is dropped: a module that traces its calls prints the PIN.
  const { died } = await runProbeProcess({ kind: 'token', config, role, token }, environment, times.callMs, (event) => {
    if (event.kind === 'pin') {
      outcome = event.outcome;
      setPin(role, outcome);
    }
    emit(event);
  });
  setPin(role, outcome);
  if (died) {
    const advice = "Check spec.module.egress and the HSM's health, or try another version of the module.";
    stepsOf(emit, role).report(died.step, 'fail', died.message, advice);
  }
}
