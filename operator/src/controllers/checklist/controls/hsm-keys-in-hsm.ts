import type { HsmKeyAttributes } from '@quorum-operator/common/contracts/hsm-keys.ts';
import { generatedInToken, isProtected, neverLeftToken } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { SignerStatus } from '@quorum-operator/common/contracts/status.ts';
import { isSoftHsm } from '../../../domain/gateway/module.ts';
import {
  type Control,
  fail,
  failUnmetRequirement,
  listed,
  MAX_AGE,
  notApplicable,
  pass,
  type Verdict,
  worstOf,
} from '../control.ts';
import type { Observations, SignerObservation } from '../observations.ts';
import { attestation, observedAndAttested } from './attestations.ts';
import { readSignerStatuses } from './signers.ts';

/**
 * Gateways read the attributes of account keys from the token at each login, and every 30 seconds during the session.
 * PKCS#11 does not let a sensitive, non-extractable key lose those attributes, but another program can replace the key.
 */
export const hsmKeysInHsm: Control = {
  id: 'hsm.keys-in-hsm',
  sentence: 'Private keys are generated and kept in the HSM.',
  enforcedBy:
    'The signer generates keys in the PKCS#11 token as sensitive and not extractable. An imported or exportable key needs an explicit setting and an attestation. SoftHSM is allowed only in Development.',
  notObserved:
    "Whether the PKCS#11 module is backed by hardware: only SoftHSM is recognized, by module.path. What the HSM's administrators can copy. Node keys, which are in Secrets.",
  maxAgeSeconds: MAX_AGE.observation,
  verify: { HsmSigner: verify },
};

const REMEDY = 'Generate a new key in the token: add an entry to spec.keys, and transfer what the old account owns.';
const IMPORT_REMEDY = 'Import the key again with the same CKA_ID, as sensitive and not extractable (docs/hsm.md).';

const EXPORTABLE = 'spec.token.exportable allows wrapped exports of new account, service and sealing keys';

const importsOf = ({ declared }: SignerObservation) => (declared.spec.keys ?? []).filter(({ imported }) => imported);

function allowancesOf({ declared }: SignerObservation): { exportable: boolean; replaced: boolean } {
  const { exportable = false, replacements = [] } = declared.spec.token ?? {};
  return { exportable, replaced: replacements.length > 0 };
}

function verify(signer: SignerObservation, observed: Observations): Verdict {
  const keys = verifyKeys(signer, observed);
  if (!isSoftHsm(signer.declared)) return keys;
  const remedy =
    'Create an HsmSigner with the PKCS#11 module of an HSM (docs/hsm-modules.md), and transfer what the old accounts own.';
  return worstOf(
    failUnmetRequirement('hsm', 'the keys are in SoftHSM, whose token is a Secret', remedy, keys.evidence),
    keys,
  );
}

/** A token cannot show what happened to copies of a key, so keys that may have copies need an attestation. */
function verifyKeys(signer: SignerObservation, observed: Observations): Verdict {
  const restored = new Set<string>();
  const tokenVerdict = verifyToken(signer, restored);
  const imported = importsOf(signer).flatMap(({ name, retired }) => (retired ? [] : [name]));
  const findings = [
    ...(imported.length > 0 ? [`imported, not generated in the HSM: ${listed(imported)}`] : []),
    ...(allowancesOf(signer).exportable ? [EXPORTABLE] : []),
    ...(restored.size > 0 ? [`restored from a backup: ${listed([...restored])}`] : []),
  ];
  if (tokenVerdict.verdict === 'Fail' || findings.length === 0) return tokenVerdict;
  const claim = 'that the copies outside the HSM are destroyed or secured';
  const attestationVerdict = attestation(observed, hsmKeysInHsm.id, signer.organization, claim);
  const reason = [...findings, attestationVerdict.reason].join('; ');
  const rotate = imported.length > 0 ? ' Or rotate the account to a generated key (docs/hsm.md).' : '';
  const remedy = attestationVerdict.remedy && { remedy: `${attestationVerdict.remedy}${rotate}` };
  return observedAndAttested(tokenVerdict, { ...attestationVerdict, reason, ...remedy });
}

/** @param restored receives the names of keys whose attributes show that they came from a backup */
function verifyToken(signer: SignerObservation, restored: Set<string>): Verdict {
  const imports = importsOf(signer);
  const { exportable, replaced } = allowancesOf(signer);
  const gateways = readSignerStatuses(signer);
  if (!gateways.known) return gateways.verdict;
  const found = gateways.value.filter(({ keys }) => keys.length > 0);
  // Without a login, the keys can be neither read nor used.
  if (found.length === 0)
    return {
      ...notApplicable('no user has logged in to the token since its gateways started'),
      observedAt: gateways.at,
    };
  const evidence: string[] = [];
  const multiPurpose = new Set<string>();
  for (const { node, keys, ...gateway } of found) {
    for (const { name, address, keyId, isRetired } of accountsOf(gateway)) {
      const key = keys.find(({ id }) => sameText(id, keyId));
      const missingKeyReason = `the token no longer has key ${name}`;
      const isImported = imports.some(({ imported }) => sameText(imported!.address, address));
      const remedy = isImported ? IMPORT_REMEDY : REMEDY;
      if (key === undefined) {
        if (isRetired) continue;
        return fail(missingKeyReason, remedy, node, gateways.at);
      }
      const keyEvidence = `key ${name} on ${node}: ${key.attributes === undefined ? 'attributes unknown' : formatAttributes(key.attributes)}`;
      const wrong = keyProblem(name, key.attributes, exportable, isImported || exportable || replaced);
      if (wrong !== undefined) return fail(wrong, remedy, keyEvidence, gateways.at);
      if (!sameText(key.address, address) && !isRetired)
        return fail(missingKeyReason, remedy, keyEvidence, gateways.at);
      evidence.push(keyEvidence);
      if (!isImported && !generatedInToken(key.attributes)) restored.add(name);
      if (key.attributes.signOnly === false && !isRetired) multiPurpose.add(name);
    }
  }
  const origin =
    imports.length === 0
      ? 'all keys were generated in the token and never leave it'
      : `the keys in use were generated in the token; imported and retired: ${listed(imports.map(({ name }) => name))}`;
  return pass(`${origin}${multiPurposeHint([...multiPurpose])}`, listed(evidence), gateways.at);
}

/** Includes retired accounts, which may still own assets. */
function accountsOf({ accounts, retired = [] }: Pick<SignerStatus, 'accounts' | 'retired'>) {
  return [
    ...accounts.map((account) => ({ ...account, isRetired: false })),
    ...retired.map((account) => ({ ...account, isRetired: true })),
  ];
}

/** Only a hint: a key that can do more than sign is equally safe, and its account must work until it is rotated. */
function multiPurposeHint(names: readonly string[]): string {
  if (names.length === 0) return '';
  return `; keys that may do more than sign: ${listed(names)} (rotate these accounts, see docs/hsm.md)`;
}

const sameText = (one: string, other: string) => one.toLowerCase() === other.toLowerCase();

function keyProblem(
  name: string,
  attributes: HsmKeyAttributes | undefined,
  exportable: boolean,
  mayHaveCopies: boolean,
): string | undefined {
  if (attributes === undefined) return `the token does not report the attributes of key ${name}`;
  if (!isProtected(attributes, exportable)) return `key ${name} can be read or exported`;
  if (!mayHaveCopies && !neverLeftToken(attributes)) return `key ${name} was not always in the token`;
  return undefined;
}

const formatAttributes = ({ sensitive, extractable, local, signOnly }: HsmKeyAttributes) =>
  `sensitive ${sensitive}, extractable ${extractable}, local ${local}, signOnly ${signOnly ?? 'unknown'}`;
