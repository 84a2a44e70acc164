import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import { decodeTrimmed, rawSecret, rawTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import { cluster } from '../base/options.ts';
import { readSecretFile } from '../base/secrets.ts';
import { type GatewayClient, GatewayError } from '../gateway/client.ts';
import type { Values } from './options.ts';

export interface CurrentPin {
  readonly pin: string;
  /** Rethrows the gateway's wrong-PIN error with a hint about the other encoding, if there is one. */
  rethrow(error: unknown): never;
}

interface PinSource {
  readonly name: string;
  readonly text: string;
  readonly raw: string;
}

/**
 * Reads the current PIN. Earlier versions included a file's byte order mark in the PIN. A token locks after a few wrong
 * PINs, so only one encoding is tried, and the user must choose if either could be right.
 * @throws Error with a remedy
 */
export async function currentPin(values: Values, gateway: GatewayClient): Promise<CurrentPin> {
  const { 'pin-encoding': chosen, 'pin-file': file } = values;
  if (chosen !== undefined && chosen !== 'text' && chosen !== 'raw') {
    throw new Error('--pin-encoding must be text or raw');
  }
  const { name, text, raw } = await (file === undefined ? fromSecret(values) : fromFile(file));
  if (text === '') throw new Error(`${name} is empty. Write the account token's PIN to it`);
  const problem = `${name} has a byte order mark, UTF-16 or extra white space, which earlier versions made part of the PIN`;
  if (text !== raw && chosen === undefined && !(await hasInitialPin(gateway))) {
    throw new Error(
      `${problem}. If an earlier version of kubectl quorum set the PIN from this file, add --pin-encoding raw. Otherwise add --pin-encoding text. No PIN was tried`,
    );
  }
  const rethrow = (error: unknown): never => {
    if (text === raw || chosen !== undefined || !(error instanceof GatewayError) || error.reason !== 'wrong_pin')
      throw error;
    throw new Error(`${error.message} ${problem}. If such a version set this PIN, add --pin-encoding raw`, {
      cause: error,
    });
  };
  return { pin: chosen === 'raw' ? raw : text, rethrow };
}

/** The first `init` stores credential version 1. */
async function hasInitialPin(gateway: GatewayClient): Promise<boolean> {
  try {
    const { credentialVersion } = await gateway.call<{ credentialVersion: number }>('GET', '/v1/users');
    return credentialVersion <= 1;
  } catch (error) {
    // A disabled administrator may run init, but not list users.
    if (error instanceof GatewayError && error.reason === 'user_disabled') return false;
    throw error;
  }
}

async function fromFile(file: string): Promise<PinSource> {
  const bytes = await readSecretFile('--pin-file', file);
  return { name: `--pin-file ${file}`, text: decodeTrimmed(bytes), raw: rawSecret(bytes) };
}

/** Reads the signer's Secret with the caller's own permissions. */
async function fromSecret(values: Values): Promise<PinSource> {
  const { namespace, signer: name } = values;
  if (!name || !namespace)
    throw new Error('init needs --pin-file FILE, or --signer NAME and -n NAMESPACE to read the PIN from its Secret');
  const client = cluster(values);
  const found = await client.get(HSMSIGNERS, { namespace, name });
  if (found === undefined) throw new Error(`HsmSigner ${namespace}/${name} does not exist`);
  const secretName = found.spec.token.pinSecretRef?.name ?? `${name}-pin`;
  const secret = await client.get(SECRETS, { namespace, name: secretName });
  const encoded = secret?.data?.['account-pin'];
  if (encoded === undefined)
    throw new Error(`Secret ${namespace}/${secretName} has no key account-pin. Pass the PIN with --pin-file FILE`);
  const bytes = Buffer.from(encoded, 'base64');
  return {
    name: `account-pin in Secret ${namespace}/${secretName}`,
    text: decodeTrimmed(bytes),
    raw: rawTrimmed(bytes),
  };
}
