import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { Credential } from '../sealing/sealing.ts';
import type { HsmError } from './errors.ts';
import type { LoginStep, MayLogIn } from './wire.ts';

export interface LoginEvents {
  /** A step begins. `undefined` means that the last step has finished. */
  step(step: LoginStep | undefined): void;
  ready(keys: readonly HsmKey[]): void;
  /** A logout begins. Pending signatures finish, and new ones are refused. */
  idle(why: string): void;
  /** Called with the PIN's fingerprint before each login. See PinMemory. */
  mayTry(pin: string, brought: boolean): Promise<MayLogIn>;
  tried(pin: string, refused: boolean): void;
  /** The token is unusable, and the process must exit. */
  broken(error: HsmError): void;
  log(level: 'info' | 'warn', message: string): void;
}

export type LoginCredential = Pick<Credential, 'pin' | 'tokenLabel' | 'tokenSerial'> & {
  /** Whether a user just supplied the PIN. It is then tried even if refused before (see PinMemory). */
  readonly brought?: boolean | undefined;
};
