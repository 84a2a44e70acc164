/**
 * Naive signer baselines in a separate process: ethers' Transaction, sequential blocking signatures and ethers'
 * recovery. With `article`, it follows the article on HSM offload: each request derives the password key, unseals the
 * PIN, and logs in to and out of the token. Reads an EthersStart line and then `{signatures}` lines from stdin, and
 * prints a Sample for each.
 */
import { createCipheriv, createDecipheriv, pbkdf2Sync, randomBytes } from 'node:crypto';
import { createInterface } from 'node:readline';
import { findPrivateKey } from '@quorum-operator/signer-sidecar/adapters/hsm/keys.ts';
import { findSlot, login, openModule } from '@quorum-operator/signer-sidecar/adapters/hsm/module.ts';
import { readPin } from '@quorum-operator/signer-sidecar/adapters/hsm/pin.ts';
import type { HsmOptions } from '@quorum-operator/signer-sidecar/adapters/hsm/types.ts';
import { recoverAddress, Signature, Transaction } from 'ethers';
import { type Sample, sample } from './sample.ts';
import { CHAIN_ID, DATA, GAS, TO } from './transactions.ts';

/** Order of the curve secp256k1. */
const ORDER = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;

export interface EthersStart {
  readonly options: HsmOptions & { readonly pinFile: string };
  readonly key: { readonly id: string; readonly address: string };
  readonly article: boolean;
}

const hex = (value: Uint8Array) => `0x${Buffer.from(value).toString('hex')}`;

type Session = ReturnType<typeof login>;

/** OWASP's recommended PBKDF2 iterations for SHA-256. */
const ITERATIONS = 600_000;

/** Seals a PIN under a password, as the article does, and returns a function that unseals it. */
function sealedPin(pin: string): () => string {
  const [salt, iv] = [randomBytes(16), randomBytes(12)];
  const key = () => pbkdf2Sync('a password of twenty', salt, ITERATIONS, 32, 'sha256');
  const cipher = createCipheriv('aes-256-gcm', key(), iv);
  const sealed = Buffer.concat([cipher.update(pin, 'utf8'), cipher.final()]);
  const tag = cipher.getAuthTag();
  return () => {
    const opener = createDecipheriv('aes-256-gcm', key(), iv).setAuthTag(tag);
    return Buffer.concat([opener.update(sealed), opener.final()]).toString('utf8');
  };
}

async function signer(start: EthersStart): Promise<(nonce: number) => string> {
  const { options } = start;
  const token = { label: options.tokenLabel, serial: options.tokenSerial };
  const slot = await findSlot(openModule(options.modulePath), token, 6);
  const pin = readPin(options.pinFile);
  if (!start.article) return signWith(start, login(slot, pin));
  const open = sealedPin(pin);
  return (nonce) => {
    const session = login(slot, open());
    const signed = signWith(start, session)(nonce);
    session.logout();
    session.close();
    return signed;
  };
}

function signWith({ key }: EthersStart, session: Session): (nonce: number) => string {
  const privateKey = findPrivateKey(session, key.id);
  return (nonce) => {
    const transaction = Transaction.from({
      type: 0,
      chainId: CHAIN_ID,
      nonce,
      gasPrice: 0,
      gasLimit: GAS,
      to: TO,
      data: DATA,
    });
    const digest = Buffer.from(transaction.unsignedHash.slice(2), 'hex');
    const signed = session.createSign('ECDSA', privateKey.toType()).once(digest);
    const s = BigInt(hex(signed.subarray(32)));
    const low = s > ORDER / 2n ? ORDER - s : s;
    const parts = { r: hex(signed.subarray(0, 32)), s: `0x${low.toString(16).padStart(64, '0')}` };
    const found = ([0, 1] as const).find(
      (yParity) => recoverAddress(transaction.unsignedHash, { ...parts, yParity }) === key.address,
    );
    if (found === undefined) throw new Error('the signature is not by this key');
    transaction.signature = Signature.from({ ...parts, yParity: found });
    return `${transaction.serialized} ${transaction.hash}`;
  };
}

const cpu = () => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
};

let sign: ((nonce: number) => string) | undefined;
for await (const line of createInterface({ input: process.stdin })) {
  const message = JSON.parse(line) as EthersStart | { signatures: number };
  if ('options' in message) {
    sign = await signer(message);
    continue;
  }
  const result: Sample = await sample(message.signatures, cpu, async () => {
    for (let nonce = 0; nonce < message.signatures; nonce++) sign!(nonce);
  });
  console.log(JSON.stringify(result));
}
