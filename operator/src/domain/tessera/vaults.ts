import type { VaultKey } from '@quorum-operator/common/api/tessera-vault.ts';

/** Mount path of the credential Secrets, with one directory per vault type. */
export const VAULT_FOLDER = '/vault';

interface VaultKind {
  readonly type: 'HASHICORP' | 'AZURE' | 'AWS';
  /** Name of the credentials Secret. */
  readonly credentials: string;
  /** Maps each key of the credentials Secret to an environment variable. */
  readonly environment: Readonly<Record<string, string>>;
  /** Additional environment variables that are not secret. */
  readonly variables: Readonly<Record<string, string>>;
  /** Secrets with Java keystores, each with its file name and the environment variable for its password. */
  readonly stores: readonly {
    readonly secretName: string;
    readonly key: string;
    readonly passwordKey: string;
    readonly file: 'trust-store' | 'key-store';
    readonly variable: string;
  }[];
  readonly properties: Readonly<Record<string, string>>;
  readonly url: string;
}

export function vaultKind(vault: VaultKey): VaultKind {
  const { hashicorp, azure, aws } = vault;
  if (hashicorp) return hashicorpKind(hashicorp);
  if (azure) {
    const environment = {
      clientId: 'AZURE_CLIENT_ID',
      clientSecret: 'AZURE_CLIENT_SECRET',
      tenantId: 'AZURE_TENANT_ID',
    };
    const { url, credentialsSecretRef } = azure;
    const credentials = credentialsSecretRef.name;
    return { type: 'AZURE', credentials, environment, variables: {}, stores: [], properties: { url }, url };
  }
  if (!aws) throw new Error('a vault key does not specify a vault');
  const { endpoint, region, credentialsSecretRef } = aws;
  return {
    type: 'AWS',
    credentials: credentialsSecretRef.name,
    environment: { accessKeyId: 'AWS_ACCESS_KEY_ID', secretAccessKey: 'AWS_SECRET_ACCESS_KEY' },
    variables: { AWS_REGION: region },
    stores: [],
    properties: { endpoint },
    url: endpoint,
  };
}

function hashicorpKind(vault: NonNullable<VaultKey['hashicorp']>): VaultKind {
  const { url, approlePath, trustStoreRef, keyStoreRef } = vault;
  const store = (ref: typeof trustStoreRef, file: 'trust-store' | 'key-store', variable: string) =>
    ref ? [{ secretName: ref.name, key: ref.key, passwordKey: ref.passwordKey, file, variable }] : [];
  const path = (file: string) => `${VAULT_FOLDER}/${file}/${file}`;
  return {
    type: 'HASHICORP',
    credentials: vault.credentialsSecretRef.name,
    environment: { roleId: 'HASHICORP_ROLE_ID', secretId: 'HASHICORP_SECRET_ID' },
    variables: {},
    stores: [
      ...store(trustStoreRef, 'trust-store', 'HASHICORP_CLIENT_TRUSTSTORE_PWD'),
      ...store(keyStoreRef, 'key-store', 'HASHICORP_CLIENT_KEYSTORE_PWD'),
    ],
    properties: {
      url,
      approlePath,
      ...(trustStoreRef ? { tlsTrustStorePath: path('trust-store') } : {}),
      ...(keyStoreRef ? { tlsKeyStorePath: path('key-store') } : {}),
    },
    url,
  };
}

/** Name of the pod's volume with the vault's credentials. */
export function vaultVolumeName({ type }: Pick<VaultKind, 'type'>): string {
  return `vault-${type.toLowerCase()}`;
}

export function vaultCredentials(vault: VaultKey): string[] {
  return Object.keys(vaultKind(vault).environment);
}

export function vaultSecrets(vault: VaultKey): { readonly secretName: string; readonly keys: readonly string[] }[] {
  const { credentials, stores } = vaultKind(vault);
  return [
    { secretName: credentials, keys: vaultCredentials(vault) },
    ...stores.map(({ secretName, key, passwordKey }) => ({ secretName, keys: [key, passwordKey] })),
  ];
}

/** Builds the key's entry in `keys.keyData` of Tessera's configuration. */
export function vaultKeyData({ hashicorp, azure, aws }: VaultKey): Record<string, string | number | undefined> {
  if (hashicorp) {
    return {
      hashicorpVaultSecretEngineName: hashicorp.secretEngine,
      hashicorpVaultSecretName: hashicorp.secretName,
      hashicorpVaultSecretVersion: hashicorp.secretVersion,
      hashicorpVaultPrivateKeyId: hashicorp.privateKeyId,
      hashicorpVaultPublicKeyId: hashicorp.publicKeyId,
    };
  }
  if (azure) {
    return {
      azureVaultPrivateKeyId: azure.privateKeyId,
      azureVaultPublicKeyId: azure.publicKeyId,
      ...(azure.privateKeyVersion ? { azureVaultPrivateKeyVersion: azure.privateKeyVersion } : {}),
      ...(azure.publicKeyVersion ? { azureVaultPublicKeyVersion: azure.publicKeyVersion } : {}),
    };
  }
  return { awsSecretsManagerPrivateKeyId: aws?.privateKeyId, awsSecretsManagerPublicKeyId: aws?.publicKeyId };
}

/** One entry per vault type, because Tessera accepts only one. `keySourcesAgree` checks that all keys agree. */
export function vaultKinds(vaults: readonly VaultKey[]): VaultKind[] {
  const kinds = vaults.map(vaultKind);
  return kinds.filter(({ type }, index) => kinds.findIndex((other) => other.type === type) === index);
}
