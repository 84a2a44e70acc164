import type { HsmKeyAttributes } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { CheckConfig, CheckFinding, TokenRole } from '@quorum-operator/common/contracts/signer-check.ts';
import { SEPARATION_REMEDY } from '../hsm-tokens/separation.ts';
import type { TokenName } from './probe-messages.ts';

type Evaluation = [result: CheckFinding['result'], message: string, advice?: string];

export function evaluateAttributes(key: HsmKeyAttributes, exportable: boolean): Evaluation {
  const wrong = Object.entries({
    'CKA_SENSITIVE is not true': !key.sensitive,
    'CKA_ALWAYS_SENSITIVE is not true': !key.alwaysSensitive,
    'CKA_EXTRACTABLE is not false': !exportable && key.extractable,
    'CKA_NEVER_EXTRACTABLE is not true': !exportable && !key.neverExtractable,
    'CKA_LOCAL is not true': !key.local,
    'CKA_SIGN is not true': !key.sign,
  }).flatMap(([text, applies]) => (applies ? [text] : []));
  if (wrong.length > 0) {
    const advice = "The signer refuses such keys. Change the token's key policy or the module's attribute defaults.";
    return ['fail', `On a new key, ${wrong.join(', ')}.`, advice];
  }
  if (key.signOnly === undefined) {
    const advice = "Signing works. Use the vendor's tools to see what a key may do.";
    return ['warn', 'The module does not report whether a new key can derive, decrypt or unwrap.', advice];
  }
  if (!key.signOnly) {
    const advice = 'Signing works, but control hsm.keys-in-hsm reports such keys. Restrict key usage on the HSM.';
    return ['warn', 'A new key can also derive, decrypt or unwrap.', advice];
  }
  return [
    'pass',
    `A new key is sensitive, ${exportable ? 'exportable under wrap' : 'not extractable'}, and can only sign.`,
  ];
}

/**
 * @param times milliseconds per signature; at least one
 * @param sessionLimit ulMaxRwSessionCount, where 0 means no limit
 */
export function evaluateLatency(
  times: readonly number[],
  sessionLimit: number,
  { sessions, signTimeoutMs }: Pick<CheckConfig, 'sessions' | 'signTimeoutMs'>,
): Evaluation {
  const sorted = times.toSorted((a, b) => a - b);
  const [median, slowest] = [sorted[sorted.length >> 1]!, sorted.at(-1)!];
  const message = `Median ${median.toFixed(1)} ms, slowest ${slowest.toFixed(1)} ms, of ${times.length} signatures.`;
  if (slowest > signTimeoutMs / 2) {
    const advice = `Raise spec.module.signTimeoutSeconds to ${Math.min(60, Math.ceil((4 * slowest) / 1000))}, or reduce the load on the HSM.`;
    return [median > signTimeoutMs ? 'fail' : 'warn', message, advice];
  }
  if (sessionLimit > 0 && sessionLimit < sessions) {
    const advice = `Lower spec.module.sessions (${sessions}), so that one signing pod cannot use up all sessions.`;
    return ['warn', `${message} The token allows ${sessionLimit} sessions.`, advice];
  }
  return ['pass', message];
}

/** @param trace the dynamic loader's output for the module with LD_TRACE_LOADED_OBJECTS */
export function evaluateLibraries(trace: string, loadError: string): Evaluation {
  const all = (pattern: RegExp, text: string): string[] => [...text.matchAll(pattern)].map((match) => match[1]!);
  const missing = new Set([
    ...all(/^\s*(\S+) => not found/gm, trace),
    ...all(/([^\s:/]+): cannot open shared object file/g, loadError.replace(/\/\S+: cannot open/g, '')),
  ]);
  const versions = new Set(all(/version [`'](\S+)' not found/g, `${trace}\n${loadError}`));
  if (versions.size > 0 || /libc\.musl/.test(trace)) {
    const advice = "Use the vendor's build for Debian 12, Ubuntu 22.04 or RHEL 9.";
    return ['fail', `The module needs ${[...versions].join(', ') || 'musl'}, which the sidecar image lacks.`, advice];
  }
  if (missing.size > 0) {
    const advice = 'Add their paths in the module image to spec.module.libraries, with exactly these file names.';
    return ['fail', `Missing: ${[...missing].join(', ')}.`, advice];
  }
  return ['pass', 'All libraries that the module links to are present.'];
}

/** @param problem the error, followed by the module's own output */
export function loadAdvice(problem: string, daemon: boolean): string {
  if (/wrong ELF class|invalid ELF|file too short|C_GetFunctionList|\/\S+: cannot open shared/.test(problem)) {
    return "spec.module.path must name a PKCS#11 library built for the Kubernetes node's architecture.";
  }
  if (/chdir/.test(problem)) return 'spec.module.workingDir must exist, for example as config.mountPath.';
  if (/Read-only file system|Permission denied/i.test(problem)) {
    return "Add the module's output directory to spec.module.writablePaths.";
  }
  const service = daemon
    ? 'the log of container hsm-daemon, and that its socket is in spec.module.writablePaths and group-writable'
    : 'spec.module.daemon if the vendor needs one';
  return `Check spec.module.config.mountPath, environment, writablePaths and egress, and ${service}.`;
}

export function selectToken(
  tokens: readonly TokenName[],
  selector: Pick<CheckConfig['account'], 'label' | 'serial'>,
  role: TokenRole,
  daemon: boolean,
): { token?: TokenName; evaluation: Evaluation } {
  const show = ({ label, serial }: TokenName): string => `"${label}" (serial "${serial}")`;
  const field = role === 'account' ? 'spec.token' : 'spec.token.service';
  const found = tokens.filter(
    ({ label, serial }) => label === selector.label && (selector.serial ?? serial) === serial,
  );
  const [token] = found;
  if (token && found.length === 1) return { token, evaluation: ['pass', `Found ${show(token)}.`] };
  if (token)
    return { evaluation: ['fail', `Several tokens match: ${found.map(show).join(', ')}.`, `Set ${field}.serial.`] };
  if (tokens.length === 0) return { evaluation: ['fail', 'The module reports no tokens.', loadAdvice('', daemon)] };
  const name = selector.serial === undefined ? `"${selector.label}"` : show({ ...selector, serial: selector.serial });
  const recreate =
    role === 'account'
      ? ' The label is immutable: create the HsmSigner again, but only if it has no accounts yet. With another token, it cannot sign for them.'
      : '';
  return {
    evaluation: [
      'fail',
      `Token ${name} was not found. The module reports ${tokens.map(show).join(', ')}.`,
      `Correct ${field}.label and ${field}.serial.${recreate}`,
    ],
  };
}

export function evaluateSeparationWithoutKeys(oneToken: boolean): Evaluation {
  if (!oneToken) return ['pass', 'Accounts and the service key use different tokens.'];
  const message = 'Both PINs log in to the same token. The token Job tests their separation once keys exist.';
  return ['warn', message, SEPARATION_REMEDY];
}
