import { z } from 'zod';

/**
 * Schema of Tessera 24.4's configuration file, from its documentation, without deprecated fields. Tessera only warns
 * about unknown fields, so a misspelt security setting would be ignored. Generated configurations must pass this
 * schema.
 */

const trustMode = z.enum(['CA', 'TOFU', 'WHITELIST', 'CA_OR_TOFU', 'NONE']);
const path = z.string().min(1);

const sslConfig = z.strictObject({
  tls: z.enum(['STRICT', 'OFF']),
  sslConfigType: z.enum(['SERVER_ONLY', 'CLIENT_ONLY', 'SERVER_AND_CLIENT']).optional(),
  generateKeyStoreIfNotExisted: z.boolean().optional(),
  clientAuth: z.boolean().optional(),
  serverKeyStore: path.optional(),
  serverKeyStorePassword: z.string().optional(),
  serverTlsKeyPath: path.optional(),
  serverTlsCertificatePath: path.optional(),
  serverTrustStore: path.optional(),
  serverTrustStorePassword: z.string().optional(),
  serverTrustCertificates: z.array(path).optional(),
  serverTrustMode: trustMode.optional(),
  clientKeyStore: path.optional(),
  clientKeyStorePassword: z.string().optional(),
  clientTlsKeyPath: path.optional(),
  clientTlsCertificatePath: path.optional(),
  clientTrustStore: path.optional(),
  clientTrustStorePassword: z.string().optional(),
  clientTrustCertificates: z.array(path).optional(),
  clientTrustMode: trustMode.optional(),
  knownClientsFile: path.optional(),
  knownServersFile: path.optional(),
  environmentVariablePrefix: z.string().optional(),
  excludeCipherSuites: z.array(z.string()).optional(),
});

const influxConfig = z.strictObject({
  serverAddress: z.string(),
  dbName: z.string(),
  pushIntervalInSecs: z.number(),
  sslConfig: sslConfig.optional(),
});

const serverConfig = z.strictObject({
  app: z.enum(['P2P', 'Q2T', 'ThirdParty', 'ENCLAVE']),
  communicationType: z.literal('REST'),
  serverAddress: z.string(),
  bindingAddress: z.string().optional(),
  sslConfig: sslConfig.optional(),
  influxConfig: influxConfig.optional(),
  cors: z
    .strictObject({
      allowedMethods: z.array(z.string()).optional(),
      allowedOrigins: z.array(z.string()).optional(),
      allowedHeaders: z.array(z.string()).optional(),
      allowCredentials: z.boolean().optional(),
    })
    .optional(),
  properties: z
    .strictObject({
      partyInfoInterval: z.string().optional(),
      enclaveKeySyncInterval: z.string().optional(),
      syncInterval: z.string().optional(),
      resendWaitTime: z.string().optional(),
    })
    .optional(),
});

const file = z.strictObject({ privateKeyPath: path, publicKeyPath: path });
const hashicorp = z.strictObject({
  hashicorpVaultSecretEngineName: z.string(),
  hashicorpVaultSecretName: z.string(),
  hashicorpVaultSecretVersion: z.int().min(0).optional(),
  hashicorpVaultPrivateKeyId: z.string(),
  hashicorpVaultPublicKeyId: z.string(),
});
const azure = z.strictObject({
  azureVaultPrivateKeyId: z.string(),
  azureVaultPrivateKeyVersion: z.string().optional(),
  azureVaultPublicKeyId: z.string(),
  azureVaultPublicKeyVersion: z.string().optional(),
});
const aws = z.strictObject({ awsSecretsManagerPrivateKeyId: z.string(), awsSecretsManagerPublicKeyId: z.string() });

/** The documentation's AWS example uses `keyVaultConfigType`, which Tessera does not recognize. */
const keyVault = (type: 'HASHICORP' | 'AZURE' | 'AWS', properties: z.ZodType) =>
  z.strictObject({ keyVaultType: z.literal(type), properties });

const url = z.string().startsWith('https://');
const keyVaultConfig = z.union([
  keyVault(
    'HASHICORP',
    z.strictObject({
      url,
      approlePath: z.string().optional(),
      tlsKeyStorePath: path.optional(),
      tlsTrustStorePath: path.optional(),
    }),
  ),
  keyVault('AZURE', z.strictObject({ url })),
  keyVault('AWS', z.strictObject({ endpoint: url })),
]);

export const tesseraConfigSchema = z.strictObject({
  mode: z.enum(['tessera', 'orion']).optional(),
  useWhiteList: z.boolean().optional(),
  disablePeerDiscovery: z.boolean().optional(),
  bootstrapNode: z.boolean().optional(),
  jdbc: z.strictObject({
    url: z.string(),
    username: z.string(),
    password: z.string(),
    autoCreateTables: z.boolean().optional(),
    fetchSize: z.int().optional(),
  }),
  serverConfigs: z.array(serverConfig).min(1),
  peer: z.array(z.strictObject({ url })),
  keys: z.strictObject({
    passwordFile: path.optional(),
    keyVaultConfigs: z.array(keyVaultConfig).optional(),
    keyData: z.array(z.union([file, hashicorp, azure, aws])).min(1),
  }),
  alwaysSendTo: z.array(z.string()).optional(),
  features: z
    .strictObject({
      enableRemoteKeyValidation: z.boolean().optional(),
      enablePrivacyEnhancements: z.boolean().optional(),
      enableMultiplePrivateStates: z.boolean().optional(),
    })
    .optional(),
  encryptor: z
    .strictObject({
      type: z.enum(['NACL', 'EC', 'CUSTOM']),
      properties: z
        .strictObject({
          symmetricCipher: z.string().optional(),
          ellipticCurve: z.string().optional(),
          nonceLength: z.string().optional(),
          sharedKeyLength: z.string().optional(),
        })
        .optional(),
    })
    .optional(),
});

export type TesseraConfiguration = z.infer<typeof tesseraConfigSchema>;
