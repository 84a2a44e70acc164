/** Condition `KeysExportable`: whether the HSM can back up the keys by exporting them under a wrapping key. */
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { type Reason, reasons } from '../../domain/reasons/hsm-signer.ts';
import type { TokenReading } from './readings.ts';

export const KEYS_EXPORTABLE = 'KeysExportable';

export interface KeyBackupCondition {
  readonly type: typeof KEYS_EXPORTABLE;
  readonly status: 'True' | 'False';
  readonly reason: Reason;
  readonly message: string;
}

/** Yubico's module gives every token this label, also behind a proxy such as p11-kit. */
function isYubiHsm({ spec }: HsmSigner): boolean {
  return spec.token.label === 'YubiHSM' || /yubihsm/i.test(spec.module.path);
}

/**
 * Returns the KeysExportable condition. Both states carry a risk, so both are warnings. The condition is absent if the
 * HSM has other backup methods and no key is exportable.
 */
export function keyBackupCondition(signer: HsmSigner, token: TokenReading): KeyBackupCondition[] {
  const keys = keysOf(signer, token);
  const names = (extractable: boolean) =>
    keys.flatMap((key) => (key.extractable === extractable ? [key.name] : [])).join(', ');
  const [exportable, fixed] = [names(true), names(false)];
  const optedIn = signer.spec.token.exportable === true;
  const exposure =
    'Anyone with export permission and the wrapping key can sign without policy checks or audit log entries.';
  if (fixed !== '' && (optedIn || isYubiHsm(signer))) {
    const consequence = isYubiHsm(signer)
      ? 'A YubiHSM has no other backup method, so the keys are lost if the device fails.'
      : 'A backup by key export does not include them.';
    const remedy = optedIn
      ? 'spec.token.exportable applies to new keys only'
      : 'Set spec.token.exportable for new keys';
    const others = exportable === '' ? '' : ` Exportable: ${exportable}. ${exposure}`;
    const message = `These keys cannot be exported under wrap: ${fixed}. ${consequence} ${remedy}. See docs/hsm.md.${others}`;
    return [{ type: KEYS_EXPORTABLE, status: 'False', reason: reasons.KeysNotExportable, message }];
  }
  if (!optedIn || exportable === '') return [];
  const message = `These keys can be exported under wrap: ${exportable}. ${exposure}`;
  return [{ type: KEYS_EXPORTABLE, status: 'True', reason: reasons.KeysExportable, message }];
}

function keysOf({ spec }: HsmSigner, token: TokenReading): { name: string; extractable: boolean }[] {
  if (token.kind !== 'made') return [];
  const { keys, service } = token.file;
  const accounts = keys.filter(({ name }) => spec.keys.some((key) => key.name === name && !key.retired));
  return [
    ...accounts,
    ...service.keys.map((key) => ({ ...key, name: 'the service key' })),
    ...(service.sealing?.kind === 'made' ? [{ ...service.sealing, name: 'the sealing key' }] : []),
  ].map(({ name, attributes }) => ({ name, extractable: attributes.extractable }));
}
