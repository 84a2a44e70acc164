/** Proves that replacement tokens hold the signer's keys. Nothing here generates, changes or deletes an object. */
import { constants, publicEncrypt, randomBytes } from 'node:crypto';
import { generatedInToken, type HsmKey, isProtected } from '@quorum-operator/common/contracts/hsm-keys.ts';
import type { TokenConfig } from '@quorum-operator/common/contracts/token-config.ts';
import { REPLACEMENT_REFUSED } from '@quorum-operator/common/contracts/token-exit-codes.ts';
import type { AccountProof, SealingRecord, TokenFile, TokenKey } from '@quorum-operator/common/contracts/token-file.ts';
import { computeAddress } from 'ethers/transaction';
import { KeyType, ObjectClass, type Session } from 'graphene-pk11';
import { HsmError } from '../../adapters/hsm/errors.ts';
import { readAttribute, uncompressedPoint } from '../../adapters/hsm/keys.ts';
import { readPin } from '../../adapters/hsm/pin.ts';
import { findSealingKey, unwrap } from '../../adapters/hsm/sealing-key.ts';
import { findKnownKey, type KnownKey } from './ensure-keys.ts';
import { describeAvailableKeys, MAX_ID_BYTES, problemOf } from './imported-key.ts';
import { type Located, located, withLogin, withModule } from './logins.ts';

type Replacement = NonNullable<TokenConfig['replacement']>;

/** The message holds no secret; the operator copies it to the status. */
export class ReplacementError extends HsmError {
  constructor(message: string) {
    super('HSM_FAILURE', `${REPLACEMENT_REFUSED}${message}`);
  }
}

/**
 * @param known the record of the replaced tokens; undefined when the Secret was lost
 * @param accountPin undefined when the Secret has none: gateways then prove the account keys at the first login
 * @returns the record of the replacement tokens
 * @throws ReplacementError, HsmError
 */
export async function replaceTokens(
  config: TokenConfig,
  replacement: Replacement,
  known: TokenFile | undefined,
  accountPin: string | undefined,
): Promise<TokenFile> {
  const { modulePath, exportable = false } = config;
  const [account, service] = await findTokens(config, accountPin ?? '');
  // Check the service token first, so that the wrong device never receives the account PIN.
  const serviceKeys = await withLogin(modulePath, service, async (session) => {
    const serviceKey = { ...config.service.keys[0]!, address: replacement.serviceAddress };
    const key = provenKey(session, serviceKey, exportable);
    const { sealingKey } = replacement;
    const refused = known?.service.sealing?.kind === 'refused' ? known.service.sealing : undefined;
    const sealing = sealingKey === undefined ? refused : await provenSealingKey(session, sealingKey, exportable);
    return { keys: [{ name: serviceKey.name, ...key }], ...(sealing && { sealing }) };
  });
  const { keys, accountProof } =
    accountPin === undefined
      ? accountsByPublicKey(replacement, await publicKeys(modulePath, account))
      : await withLogin(modulePath, account, (session) => accountsBySignature(session, config, replacement));
  const { declared, earlierSerials } = replacement;
  return {
    version: 1,
    label: account.label,
    serial: account.serial,
    keys,
    service: { label: service.label, serial: service.serial, ...serviceKeys },
    replacement: { declared, earlierSerials, accountProof },
  };
}

function findTokens(
  { modulePath, account, service, pins }: TokenConfig,
  accountPin: string,
): Promise<[Located, Located]> {
  return withModule(modulePath, (module): [Located, Located] => {
    try {
      return [
        located(module, { ...account, pin: () => accountPin }),
        located(module, { ...service, pin: () => readPin(pins.serviceFile) }),
      ];
    } catch (error) {
      throw error instanceof HsmError && error.code.startsWith('TOKEN_') ? new ReplacementError(error.message) : error;
    }
  });
}

const sameAddress = (one: string, other: string) => one.toLowerCase() === other.toLowerCase();

/** Looks a key up by address, because a restore may change its id and label. */
function provenKey(session: Session, known: KnownKey, exportable: boolean): HsmKey {
  const { name, address } = known;
  const key = findKnownKey(session, known);
  if (key === undefined) {
    throw new ReplacementError(
      `the token lacks key ${name} (${address}). Restore it from the HSM's backup. ${describeAvailableKeys(session)}`,
    );
  }
  const problem = problemOf(session, key, exportable);
  if (problem !== undefined) throw new ReplacementError(`key ${name} (${address}) ${problem}.`);
  return key;
}

async function provenSealingKey(session: Session, publicKey: string, exportable: boolean): Promise<SealingRecord> {
  const key = findSealingKey(session);
  const restore = "Restore the public and private key from the HSM's backup, with label tessera-seal";
  if (key?.publicKey !== publicKey) throw new ReplacementError(`the service token lacks the sealing key. ${restore}.`);
  if (!isProtected(key.attributes, exportable) || !key.attributes.decrypt || key.id.length > MAX_ID_BYTES * 2) {
    const flags = `CKA_SENSITIVE, CKA_DECRYPT${exportable ? '' : ', no CKA_EXTRACTABLE'}`;
    throw new ReplacementError(
      `the sealing key has the wrong attributes. ${restore}, ${flags} and a CKA_ID of at most ${MAX_ID_BYTES} bytes.`,
    );
  }
  const challenge = randomBytes(32);
  const wrapped = publicEncrypt(
    { key: publicKey, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha1' },
    challenge,
  );
  const failure = await unwrap(session, wrapped).then(
    (opened) => (opened.equals(challenge) ? undefined : 'wrong plaintext'),
    (error: Error) => error.message,
  );
  if (failure !== undefined)
    throw new ReplacementError(`decryption with the sealing key failed (${failure}). ${restore}.`);
  return { kind: 'made', ...key };
}

interface Accounts {
  readonly keys: TokenKey[];
  readonly accountProof: AccountProof;
}

function accountsBySignature(session: Session, config: TokenConfig, { accounts }: Replacement): Accounts {
  const keys = accounts.map(({ required, ...before }): TokenKey => {
    if (!required && findKnownKey(session, before) === undefined) return { ...before, absent: true };
    const key = provenKey(session, before, config.exportable ?? false);
    // An imported key is not marked as restored, so that it still needs its opt-in.
    const wasGenerated = before.restored === true || generatedInToken(before.attributes);
    return {
      name: before.name,
      ...key,
      ...(wasGenerated && !generatedInToken(key.attributes) ? { restored: true } : {}),
    };
  });
  return { keys, accountProof: 'Signature' };
}

interface PublicKeyObservation {
  readonly id: string;
  readonly address: string;
}

/** Matches accounts against the public keys visible without a login. If there are none, the first login proves them. */
function accountsByPublicKey(
  { accounts, serviceAddress }: Replacement,
  observed: readonly PublicKeyObservation[],
): Accounts {
  const visible = observed.filter(({ address }) => !sameAddress(address, serviceAddress));
  const keys = accounts.map(({ required, ...before }): TokenKey => {
    const key = visible.find(({ address }) => sameAddress(address, before.address));
    if (key !== undefined) return { ...before, id: key.id };
    if (!required) return { ...before, absent: true };
    if (visible.length === 0) return before;
    throw new ReplacementError(
      `the token lists public keys, but not that of key ${before.name} (${before.address}). Restore it from the HSM's backup. If it is visible only after a login, add account-pin to the PIN Secret.`,
    );
  });
  return { keys, accountProof: visible.length === 0 ? 'FirstLogin' : 'PublicKey' };
}

/** The EC public keys that a token shows without a login. Some modules refuse the search. */
async function publicKeys(modulePath: string, { label, serial }: Located): Promise<PublicKeyObservation[]> {
  const read = (session: Session) =>
    [...session.find({ class: ObjectClass.PUBLIC_KEY, keyType: KeyType.EC })].flatMap((object) => {
      const { id } = readAttribute(object, { id: null });
      const { pointEC } = readAttribute(object, { pointEC: null });
      const address = pointEC && addressOf(pointEC);
      return id && address && id.length > 0 && id.length <= MAX_ID_BYTES ? [{ id: id.toString('hex'), address }] : [];
    });
  return withLogin(modulePath, { label, serial }, read).catch((error: Error) => {
    if (error.message.includes('CKR_USER_NOT_LOGGED_IN')) return [];
    throw error;
  });
}

/** @returns undefined for a point of another curve */
function addressOf(encoded: Buffer): string | undefined {
  const point = uncompressedPoint(encoded);
  try {
    return point && computeAddress(`0x${point.toString('hex')}`);
  } catch {
    return undefined;
  }
}
