/** The input and the result of each step of an account rotation. */
import type { HsmSigner, HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import type { GatewayObservation } from './holdings.ts';

/** The gateway's fields are absent if no gateway was queried. */
export interface Rotation extends Partial<GatewayObservation> {
  /** Names in spec.keys. */
  readonly from: string;
  readonly to: string;
  /** Whether the user has confirmed that the old account's assets were transferred. */
  readonly moved: boolean;
  /** Subject of the user who transfers the assets. */
  readonly mover?: string | undefined;
  /** Tokens besides those of the policies. */
  readonly erc20?: readonly string[];
}

/** A change of the spec, as a JSON merge patch. */
export interface SpecPatch {
  readonly spec: Partial<Pick<HsmSigner['spec'], 'keys' | 'policies' | 'audit'>>;
}

export interface StepResult {
  done: boolean;
  detail?: string | undefined;
  patch?: SpecPatch | undefined;
}

export function account(
  { status }: HsmSigner,
  keyName: string,
): NonNullable<HsmSignerStatus['accounts']>[number] | undefined {
  return status?.accounts?.find(({ name }) => name === keyName);
}

export function isRetired({ spec }: HsmSigner, keyName: string): boolean {
  return spec.keys.some(({ name, retired }) => name === keyName && retired);
}

export function isFrozen(signer: HsmSigner, keyName: string, { served, frozen }: Rotation): boolean {
  const found = account(signer, keyName);
  const address = found?.address.toLowerCase() ?? '';
  return frozen !== undefined && served?.includes(address)
    ? frozen.includes(address)
    : found?.frozenSince !== undefined;
}
