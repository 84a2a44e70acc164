import { z } from 'zod';
import { dataKey, httpsUrl, integer, isOpenToAll, localRef, objectName, rules, serverRanges, text } from './common.ts';

/** Schemas of keys in the three vaults that Tessera supports. Tessera reads these keys itself at startup. */

const path = text(128).regex(/^[-a-zA-Z0-9_/]+$/);
/** ID formats that Tessera accepts. It exits at startup on any other. */
const azureId = text(127).regex(/^[-a-zA-Z0-9]+$/);
const azureVersion = text(32, 32).regex(/^[a-zA-Z0-9]+$/);
const awsId = text(512).regex(/^[-a-zA-Z0-9_/+=.@]+$/);

const keyStore = z.strictObject({
  name: objectName.describe('Name of the Secret.'),
  key: dataKey.describe('Key in the Secret that holds the store (JKS or PKCS12).'),
  passwordKey: dataKey.default('password').describe("Key in the Secret that holds the store's password."),
});

const hashicorpFields = z.strictObject({
  url: httpsUrl.describe('URL of the vault.'),
  secretEngine: path.describe('Mount path of the key/value engine, version 2.'),
  secretName: text(256)
    .regex(/^[-a-zA-Z0-9_/]+$/)
    .describe('Name of the secret in the engine.'),
  secretVersion: integer(0, 1_000_000).default(0).describe('Version of the secret. 0 selects the latest.'),
  privateKeyId: path.default('privateKey').describe('Field of the secret that holds the private key.'),
  publicKeyId: path.default('publicKey').describe('Field of the secret that holds the public key.'),
  approlePath: path.default('approle').describe('Mount path of the AppRole authentication.'),
  credentialsSecretRef: localRef.describe('Secret with the role id and secret id, keys `roleId` and `secretId`.'),
  trustStoreRef: keyStore.optional().describe("Truststore containing the vault's CA. Defaults to the JVM truststore."),
  keyStoreRef: keyStore.optional().describe('Keystore containing a client certificate, if the vault requires one.'),
});

const hashicorp = rules(hashicorpFields, {
  rule: '!has(self.keyStoreRef) || has(self.trustStoreRef)',
  message: 'keyStoreRef needs trustStoreRef: without it, Tessera presents no client certificate to the vault',
  check: (self) => self.keyStoreRef === undefined || self.trustStoreRef !== undefined,
});

const azureFields = z.strictObject({
  url: httpsUrl.describe('URL of the vault.'),
  privateKeyId: azureId.describe('Name of the secret that holds the private key.'),
  privateKeyVersion: azureVersion.optional().describe('Version of that secret. Defaults to the latest.'),
  publicKeyId: azureId.describe('Name of the secret that holds the public key.'),
  publicKeyVersion: azureVersion.optional().describe('Version of that secret. Defaults to the latest.'),
  credentialsSecretRef: localRef.describe('Secret with keys `clientId`, `clientSecret` and `tenantId`.'),
});

const azure = rules(azureFields, {
  rule: 'has(self.privateKeyVersion) == has(self.publicKeyVersion)',
  message: 'privateKeyVersion and publicKeyVersion must be set together, or both omitted',
  check: (self) => (self.privateKeyVersion === undefined) === (self.publicKeyVersion === undefined),
});

const aws = z.strictObject({
  endpoint: httpsUrl.describe('Endpoint of the Secrets Manager.'),
  region: text(64)
    .regex(/^[a-z0-9-]+$/)
    .describe('Region of the Secrets Manager.'),
  privateKeyId: awsId.describe('Name of the secret that holds the private key, not its ARN.'),
  publicKeyId: awsId.describe('Name of the secret that holds the public key, not its ARN.'),
  credentialsSecretRef: localRef.describe('Secret with keys `accessKeyId` and `secretAccessKey`.'),
});

const kinds = ['hashicorp', 'azure', 'aws'] as const;

export const vault = rules(
  z.strictObject({
    publicKey: text(44, 44)
      .regex(/^[A-Za-z0-9+/]{43}=$/)
      .describe('The public key, base64. Required because the operator does not read the vault.'),
    hashicorp: hashicorp.optional().describe('HashiCorp Vault, with AppRole.'),
    azure: azure.optional().describe('Azure Key Vault.'),
    aws: aws.optional().describe('AWS Secrets Manager.'),
    cidrs: serverRanges.describe(
      "CIDR ranges of a vault outside the cluster, for NetworkPolicies. For Azure, include the ranges of the login endpoint. Required outside Development if the URL's host is neither an IP address nor a Service (`x.ns.svc`).",
    ),
  }),
  {
    rule: '[has(self.hashicorp), has(self.azure), has(self.aws)].filter(kind, kind).size() == 1',
    message: 'must name exactly one vault: set one of hashicorp, azure and aws',
    check: (self) => kinds.filter((kind) => self[kind] !== undefined).length === 1,
  },
);

export type VaultKey = z.output<typeof vault>;

export function vaultLocation({ hashicorp, azure, aws }: VaultKey): { readonly url: string; readonly secret: string } {
  if (hashicorp) return { url: hashicorp.url, secret: `${hashicorp.secretEngine}/${hashicorp.secretName}` };
  const other = azure
    ? { url: azure.url, secret: azure.privateKeyId }
    : aws && { url: aws.endpoint, secret: aws.privateKeyId };
  if (!other) throw new Error('a vault key names no vault');
  return other;
}

export function vaultAddress(vault: VaultKey): string {
  const { url, secret } = vaultLocation(vault);
  const { hashicorp, azure, aws } = vault;
  const credentials = (hashicorp ?? azure ?? aws)?.credentialsSecretRef.name;
  const login = hashicorp ? `AppRole at ${hashicorp.approlePath}, ` : '';
  return `${secret} at ${url}, ${login}credentials of Secret ${credentials}`;
}

/** Whether a NetworkPolicy would have to allow every address to reach the vault. */
export function vaultIsOpenToAll({ hashicorp, azure, aws, cidrs }: VaultKey): boolean {
  const url = hashicorp?.url ?? azure?.url ?? aws?.endpoint;
  return url !== undefined && isOpenToAll(url, cidrs);
}
