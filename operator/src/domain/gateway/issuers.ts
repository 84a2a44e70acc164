import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { type TokenRules, tokenRulesOf } from '@quorum-operator/common/api/token-rules.ts';
import { audience, objectNames } from '@quorum-operator/common/base/names.ts';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import { CONFIGMAPS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { ReadClient, ReadDeps } from '../deps.ts';
import { type FetchOutcome, storedIssuers } from './issuers-secret.ts';
import { type JwksReading, readJwks } from './jwks.ts';

export type IssuerSpec = QuorumNode['spec']['rpc']['issuers'][number];

export interface DeclaredIssuer {
  readonly spec: IssuerSpec;
  readonly audience: string;
  /** The QuorumNode that declares the issuer. Absent if an HsmSigner does. */
  readonly node?: string;
  /** Field that names the issuer, for messages. */
  readonly field: string;
}

export interface IssuerReading {
  readonly issuer: string;
  readonly audience: string;
  readonly field: string;
  readonly rules?: TokenRules;
  readonly keys: JwksReading;
  /** Absent for keys that the user supplies. */
  readonly fetch?: FetchOutcome | 'pending';
}

export const isFetched = (spec: IssuerSpec): boolean => spec.jwks === undefined && spec.jwksConfigMapRef === undefined;

/** Lists the node's issuers, then its signer's. The node's entry wins for a duplicate issuer. */
export function nodeIssuers(node: QuorumNode, signer: HsmSigner | undefined): DeclaredIssuer[] {
  const own = declared(node, node.spec.rpc.issuers, (index) => `spec.rpc.issuers[${index}]`);
  const field = (index: number) => `spec.issuers[${index}] of HsmSigner ${signer?.metadata.name}`;
  const ofSigner = declared(node, signer?.spec.issuers ?? [], field);
  return [
    ...own.map((entry) => ({ ...entry, node: node.metadata.name })),
    ...ofSigner.filter(({ spec }) => !own.some((other) => other.spec.issuer === spec.issuer)),
  ];
}

export function signerIssuers(signer: HsmSigner): DeclaredIssuer[] {
  return declared(signer, signer.spec.issuers, (index) => `spec.issuers[${index}]`);
}

function declared(
  { spec: { consortiumRef, organization } }: QuorumNode | HsmSigner,
  issuers: readonly IssuerSpec[],
  field: (index: number) => string,
): DeclaredIssuer[] {
  const byDefault = audience(consortiumRef.name, organization);
  return issuers.map((spec, index) => ({ spec, audience: spec.audience ?? byDefault, field: field(index) }));
}

/** Contacts no issuer. Fetched keys come from the Secret that the issuers controller writes. */
export function readIssuers(
  { client, informers }: ReadDeps,
  { metadata }: QuorumNode | HsmSigner,
  issuers: readonly DeclaredIssuer[],
): Promise<IssuerReading[]> {
  const { namespace } = metadata;
  const secret = () => informers.of(SECRETS).get({ namespace, name: objectNames.issuers(metadata.name) });
  return Promise.all(
    issuers.map(async ({ spec, audience, field }): Promise<IssuerReading> => {
      const { issuer } = spec;
      const reading = { issuer, audience, field, rules: tokenRulesOf(spec) };
      if (!isFetched(spec)) return { ...reading, keys: await readSuppliedKeys(client, namespace, spec) };
      const stored = storedIssuers(secret());
      const jwks = stored.issuers.find((known) => known.issuer === issuer)?.jwks;
      const fetch = stored.fetches.find((known) => known.issuer === issuer) ?? 'pending';
      return { ...reading, fetch, keys: jwks?.keys.length ? { kind: 'ok', jwks } : { kind: 'unfetched' } };
    }),
  );
}

export async function readSuppliedKeys(
  client: Pick<ReadClient, 'get'>,
  namespace: string,
  spec: IssuerSpec,
): Promise<JwksReading> {
  const reference = spec.jwksConfigMapRef;
  if (!reference) return readJwks(spec.jwks ?? '', 'The field jwks');
  const source = `ConfigMap ${reference.name}, key ${reference.key}`;
  const text = await readConfigMapText(client, namespace, reference);
  return text === undefined ? { kind: 'missing', source } : readJwks(text, source);
}

/** Reads a ConfigMap key as text. kubectl puts a UTF-16 file, as PowerShell writes it, into `binaryData`. */
export async function readConfigMapText(
  client: Pick<ReadClient, 'get'>,
  namespace: string,
  { name, key }: { readonly name: string; readonly key: string },
): Promise<string | undefined> {
  const configMap = await client.get(CONFIGMAPS, { namespace, name });
  const binary = configMap?.binaryData?.[key];
  return configMap?.data?.[key] ?? (binary && decodeTrimmed(Buffer.from(binary, 'base64')));
}
