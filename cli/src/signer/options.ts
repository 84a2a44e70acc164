import type { ValuesOf } from '../base/command-line.ts';
import { IN_SECONDS } from '../base/durations.ts';
import { outputOption } from '../base/options.ts';
import type { GatewayClient } from '../gateway/client.ts';
import { gatewayOptions } from '../gateway/options.ts';
import { proofOptions } from '../gateway/proof.ts';

export const signerOptions = {
  '--signer <NAME>': 'Name of the HsmSigner. Default, except for check: the only one in the namespace',
  ...gatewayOptions,
  ...proofOptions,
  '--new-password-file <FILE>': 'For enrol, init and password: file that contains the new password',
  '--pin-file <FILE>':
    'For init and recover: file with the current PIN. init defaults to the PIN in the Secret. For pin rotate: file with the new PIN, instead of a random one',
  '--pin-encoding <ENCODING>':
    'For init and --changed-at-token: text, or raw if an earlier version set the PIN from a file with a byte order mark',
  '--changed-at-token': 'For pin rotate: the HSM token already has the PIN in --pin-file',
  '--code-file <FILE>': 'For enrol: file that contains the invitation code. For invite: file to write the code to',
  '--secret-file <FILE>': 'For session: file to write the session secret to, with mode 0600',
  '--issuer <URL>': "For invite: issuer of the user's JWTs. Default: the issuer of your JWT",
  '--name <NAME>': 'For invite and rename: the name that colleagues see beside the subject',
  '--role <ROLE>':
    'For invite: role of the user, either user or administrator. Required for an administrator, whom user demotes at once. Default: user',
  '--seconds <DURATION>': `For invite and session: lifetime of the invitation or session, ${IN_SECONDS}`,
  '--yes': 'For confirm: do not ask before confirming',
  '--reason <TEXT>': 'For reject: a note for the audit log',
  '--all': 'For sessions: list the sessions of all users. For changes and confirm: show every line of long groups',
  '--decided': 'For changes: list the changes that no longer wait, newest first',
  '--limit <N>': 'For changes --decided: list only the newest N. Default: no limit',
  '--accept-known-pin': 'For quorum: turn it on although people know the PIN, because the HSM has refused pin rotate',
  '--force':
    'For disable and delete: allow removing the last administrator. The organization must then run init again with the PIN. For init: replace the lost password of the only administrator. All other users must then be invited again',
  '--timeout <DURATION>': [`For check: how long to wait for the report, ${IN_SECONDS}`, '600'],
  ...outputOption,
} as const;

export type Values = ValuesOf<typeof signerOptions>;

export interface Run {
  readonly values: Values;
  readonly rest: string[];
  readonly gateway: GatewayClient;
  readonly token: string;
  print(value: unknown, ...lines: string[]): void;
}

type SecretOption = 'new-password-file' | 'pin-file' | 'code-file';

export const sourceOf = (values: Values, option: SecretOption, prompt: string) => ({
  file: values[option],
  prompt,
  option: `--${option}`,
});
