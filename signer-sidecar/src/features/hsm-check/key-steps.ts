/** The steps after a login. They sign with temporary keys; an account key signs only in the separation test, if the service PIN can use it. */
import { constants, publicEncrypt, randomBytes } from 'node:crypto';
import type { HsmKey } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { CheckConfig, TokenRole } from '@quorum-operator/common/contracts/signer-check.ts';
import type { PrivateKey, Session, Slot } from 'graphene-pk11';
import pkcs11 from 'pkcs11js';
import { findPrivateKey, generateKey, readKey } from '../../adapters/hsm/keys.ts';
import { findSealingKey, generateSealingKey, unwrap } from '../../adapters/hsm/sealing-key.ts';
import { finishSignature } from '../../adapters/hsm/signature.ts';
import { exposedKeys, SEPARATION_REMEDY } from '../hsm-tokens/separation.ts';
import { evaluateAttributes, evaluateLatency } from './evaluations.ts';
import { firstLineOf, type Steps } from './probe-messages.ts';
import { KeyStoredError, withTemporaryKeys } from './temporary-keys.ts';

const SAMPLES = 20;
const SAMPLING_MS = 3_000;
const MECHANISMS = { CKM_EC_KEY_PAIR_GEN: pkcs11.CKM_EC_KEY_PAIR_GEN, CKM_ECDSA: pkcs11.CKM_ECDSA };
const ENABLE_ECDSA = 'Allow ECDSA on curve secp256k1 for this user. FIPS modes often disable this curve.';

export function checkSeparation(service: Session, { account }: CheckConfig, steps: Steps): void {
  if (account.keys.length === 0) return;
  steps.begin('separation', 'the search for account keys');
  try {
    const exposed = exposedKeys(service, account.keys).map(({ name }) => name);
    if (exposed.length === 0) steps.report('separation', 'pass', 'service-pin cannot sign with any account key.');
    else steps.report('separation', 'fail', `service-pin can sign for ${exposed.join(', ')}.`, SEPARATION_REMEDY);
  } catch (error) {
    steps.report('separation', 'fail', `${firstLineOf(error)}.`, "See the module's log, and run the check again.");
  }
}

export async function checkKeys(
  slot: Slot,
  session: Session,
  config: CheckConfig,
  role: TokenRole,
  steps: Steps,
): Promise<void> {
  checkExisting(session, config[role].keys, steps);
  if (!listsMechanisms(slot, steps)) return;
  const temporary = withTemporaryKeys(session);
  try {
    await checkNewKeys(slot, temporary, config, role, steps);
  } finally {
    steps.begin('mechanisms', 'C_DestroyObject');
    temporary.destroyKeys();
  }
}

async function checkNewKeys(
  slot: Slot,
  temporary: Session,
  config: CheckConfig,
  role: TokenRole,
  steps: Steps,
): Promise<void> {
  const key = generate(temporary, config.exportable, steps);
  if (key === undefined) return;
  let times: number[];
  try {
    times = timeSignatures(temporary, key, steps);
  } catch (error) {
    steps.report('mechanisms', 'fail', `Signing with a new key failed: ${firstLineOf(error)}.`, ENABLE_ECDSA);
    return;
  }
  steps.report('mechanisms', 'pass', 'The token generates secp256k1 keys, and their signatures verify.');
  steps.report('attributes', ...evaluateAttributes(key.attributes, config.exportable));
  // The service token is used by one session.
  const limit = role === 'account' ? slot.getToken().maxRwSessionCount : 0;
  steps.report('latency', ...evaluateLatency(times, Number(limit), config));
  if (role === 'service') await checkSealing(temporary, config.exportable, steps);
}

function checkExisting(session: Session, keys: CheckConfig['account']['keys'], steps: Steps): void {
  const missing = keys.filter((key) => {
    steps.begin('attributes', `reading key ${key.name}`);
    try {
      return readKey(session, key)?.address.toLowerCase() !== key.address.toLowerCase();
    } catch {
      return true;
    }
  });
  if (missing.length === 0) return;
  steps.report(
    'attributes',
    'fail',
    `This login cannot read the signer's keys: ${missing.map(({ name }) => name).join(', ')}.`,
    'Use the HSM user that owns them, or restore them on the HSM.',
  );
}

function listsMechanisms(slot: Slot, steps: Steps): boolean {
  steps.begin('mechanisms', 'C_GetMechanismList');
  let listed: number[];
  try {
    listed = slot.lib.C_GetMechanismList(slot.handle);
  } catch {
    return true; // The signer does not need the list.
  }
  const missing = Object.entries(MECHANISMS).flatMap(([name, type]) => (listed.includes(type) ? [] : [name]));
  if (missing.length > 0)
    steps.report('mechanisms', 'fail', `The token does not support ${missing.join(' and ')}.`, ENABLE_ECDSA);
  return missing.length === 0;
}

function generate(temporary: Session, exportable: boolean, steps: Steps): HsmKey | undefined {
  const id = randomBytes(16);
  steps.begin('mechanisms', 'C_GenerateKeyPair');
  try {
    generateKey(temporary, 'check', id, exportable);
    steps.begin('attributes', 'C_GetAttributeValue');
    const key = readKey(temporary, { id: id.toString('hex') });
    if (key !== undefined) return key;
    const advice =
      'The module must find the public and private key by CKA_ID, and return a named curve and an uncompressed point.';
    steps.report('attributes', 'fail', 'A new key cannot be read back.', advice);
  } catch (error) {
    const message = firstLineOf(error);
    if (error instanceof KeyStoredError && error.left !== undefined) {
      steps.report('mechanisms', 'fail', `${message} and kept the test key.`, `Delete key ${error.left} on the HSM.`);
    } else if (error instanceof KeyStoredError || /CKR_(ATTRIBUTE|TEMPLATE)_/.test(message)) {
      const advice = 'The module may not support session keys (YubiHSM). The token Job tests the real keys.';
      steps.report('mechanisms', 'warn', `No temporary key could be generated: ${message}.`, advice);
    } else {
      steps.report('mechanisms', 'fail', `No secp256k1 key could be generated: ${message}.`, ENABLE_ECDSA);
    }
  }
  return undefined;
}

/** Returns milliseconds per signature. Throws if a signature fails or does not verify. */
function timeSignatures(temporary: Session, key: HsmKey, steps: Steps): number[] {
  const privateKey = findPrivateKey(temporary, key.id).toType<PrivateKey>();
  const publicKey = Buffer.from(key.publicKey.slice(2), 'hex');
  const times: number[] = [];
  const end = performance.now() + SAMPLING_MS;
  do {
    steps.begin(times.length === 0 ? 'mechanisms' : 'latency', 'C_Sign');
    const digest = randomBytes(32);
    const start = performance.now();
    const signature = temporary.createSign('ECDSA', privateKey).once(digest);
    times.push(performance.now() - start);
    finishSignature(signature, digest, publicKey);
  } while (times.length < SAMPLES && performance.now() < end);
  return times;
}

/** A failure is only a warning, because accounts work without a sealing key. */
async function checkSealing(temporary: Session, exportable: boolean, steps: Steps): Promise<void> {
  steps.begin('mechanisms', 'RSA key generation and decryption');
  try {
    generateSealingKey(temporary, randomBytes(16), exportable);
    const key = findSealingKey(temporary)?.publicKey;
    if (key === undefined) throw new Error('the new key cannot be read back');
    const secret = randomBytes(32);
    const sealed = publicEncrypt({ key, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha1' }, secret);
    if (!secret.equals(await unwrap(temporary, sealed)))
      throw new Error('the decrypted data does not match the original');
    steps.report('mechanisms', 'pass', 'The token decrypts with RSA-OAEP, which sealed Tessera keys require.');
  } catch (error) {
    const left = error instanceof KeyStoredError ? error.left : undefined;
    steps.report(
      'mechanisms',
      left ? 'fail' : 'warn',
      `Tessera keys cannot be sealed: ${firstLineOf(error)}.`,
      left ? `Delete key ${left} on the HSM.` : 'Allow RSA-3072 with OAEP and SHA-1, or keep Tessera keys in a vault.',
    );
  }
}
