import { z } from 'zod';
import { checklistStatus } from './checklist-report.ts';
import {
  address,
  BEFORE_RECREATING,
  certificateStatuses,
  databaseRanges,
  deletionPolicy,
  dnsLabel,
  imagePinned,
  immutable,
  integer,
  listAtomic,
  listMap,
  listSet,
  localRef,
  membership,
  NAME_LENGTH,
  neverAddedOrRemoved,
  type Resource,
  rules,
  statusBase,
  text,
} from './common.ts';
import { sidecarSettings } from './container-resources.ts';
import type { KindDefinition } from './definition.ts';
import { externalUrl } from './gateway-exposure.ts';
import { hsmModule, moduleRules } from './hsm-module.ts';
import { issuers } from './issuer.ts';
import { successionRules } from './key-succession.ts';
import { customResources } from './kinds.ts';
import { ledger } from './ledger.ts';
import { nameRules } from './name-rules.ts';
import { page } from './page.ts';
import { payees } from './payees.ts';
import { pod } from './pod.ts';
import { policies, policyDefault, policyStatus } from './policies.ts';
import { gatewayAccess } from './quorum-node.ts';
import { isEmbedded, signerDatabase, signerDatabaseStatus } from './signer-database.ts';
import { notEmpty, onlyGrows, volumeSize } from './storage.ts';
import { host } from './tenancy.ts';

export const DEFAULT_REPLICAS = 2;
/** The pods share eight audit chains, and a replacement may start before its predecessor has released one. */
const MAX_REPLICAS = 6;

const SAME_TOKEN = `that token holds the keys. Create an HsmSigner with another name to use another token. ${BEFORE_RECREATING}`;

/** Allows any printable ASCII, because opencryptoki's default label contains `#`. */
const tokenLabelText = text(32).regex(/^[ -~]+$/);
const tokenSerial = text(16).regex(/^[ -~]+$/);

const serialChange = rules(
  z.strictObject({
    from: text(16, 0).describe('Serial of the replaced token, as status shows it. Empty if the token had none.'),
    to: text(16, 0).describe('Serial of the token that now holds its keys. Its label must be the same.'),
  }),
  { rule: 'self.from != self.to', message: 'from and to must differ', check: (self) => self.from !== self.to },
);

const token = rules(
  z.strictObject({
    label: rules(tokenLabelText, immutable('token.label', SAME_TOKEN))
      .optional()
      .describe('Label of the token. Defaults to the name of this HsmSigner.'),
    serial: rules(tokenSerial, immutable('token.serial', SAME_TOKEN))
      .optional()
      .describe(
        'Serial number of the original token. Required if two tokens have the same label. Not allowed with SoftHSM. To move to another device, use `replacements`.',
      ),
    service: z
      .strictObject({
        label: tokenLabelText
          .optional()
          .describe("Label of the service token. Defaults to the account token's label with the suffix `-service`."),
        serial: tokenSerial.optional().describe('Serial number of the service token.'),
      })
      .prefault({})
      .describe(
        'The service token, which signs audit log checkpoints. It is a separate token, or the same token with another user. Its PIN is `service-pin`.',
      ),
    exportable: z
      .boolean()
      .optional()
      .describe(
        'Generate account, service and sealing keys that the HSM can export under a wrapping key. A YubiHSM needs this for backups. Existing keys do not change. The checklist then requires an attestation.',
      ),
    replacements: listAtomic(z.array(serialChange).max(32))
      .optional()
      .describe(
        'Tokens that were replaced after their keys were restored on another device, oldest first. A replacement is accepted only if it holds the same keys. Not with SoftHSM.',
      ),
    pinSecretRef: localRef
      .optional()
      .describe(
        'Secret with keys `service-pin` and `account-pin`, and `so-pin` with SoftHSM. Optional in Development with SoftHSM, where PINs are generated.',
      ),
  }),
  neverAddedOrRemoved('label', SAME_TOKEN),
  neverAddedOrRemoved('serial', SAME_TOKEN),
)
  .prefault({})
  .describe('The token that holds the keys.');

const signerKey = z.strictObject({
  name: dnsLabel(NAME_LENGTH).describe('Name of the key. Users and policies refer to the account by this name.'),
  label: text(63)
    .regex(/^[-a-zA-Z0-9._ ]+$/)
    .optional()
    .describe("Label of the key in the token. Defaults to the key's name."),
  imported: z
    .strictObject({
      address: address.describe('Address of the existing account. The key is looked up by this address, not by label.'),
    })
    .optional()
    .describe(
      'Use a key that the HSM administrator imported into the token. The operator never generates this key. It must be sensitive, and not extractable unless `token.exportable` is set.',
    ),
  usedElsewhere: z
    .boolean()
    .optional()
    .describe(
      'Declares that other programs also send transactions with this key. Otherwise such a transaction freezes the account. With this field, a database that has lost payments is not noticed, and can pay them again.',
    ),
  succeeds: dnsLabel(NAME_LENGTH)
    .optional()
    .describe(
      'Name of the earlier entry that this key replaces. The keys then share references, daily limits and a freeze, even after the field is removed. A REST transfer that names either key is paid by the newest one that has the funds.',
    ),
  retired: z
    .boolean()
    .optional()
    .describe(
      'Disables signing with this key. The key stays in the token and in status, so that its signatures can be verified.',
    ),
});

const specShape = z.strictObject({
  ...membership,
  module: hsmModule,
  token,
  keys: listMap(z.array(signerKey).min(1).max(16), 'name')
    .default([{ name: 'default' }])
    .describe(
      'Accounts of the organization, one key each. The key of a new entry is generated in the token, unless the entry sets `imported`.',
    ),
  issuers,
  page,
  policyDefault,
  policies,
  payees: payees
    .optional()
    .describe(
      'Names for addresses. A name works wherever a recipient is typed, and a payment to any other address gets a warning. Payees are loaded and versioned with the policies.',
    ),
  selfServicePayees: z
    .boolean()
    .optional()
    .describe(
      "Lets users propose payees, which administrators confirm. They are kept in the signer's database, and form one list with `payees`. While this is off, they are kept but not used.",
    ),
  sessions: z
    .strictObject({
      defaultMinutes: integer(1, 10_080)
        .default(15)
        .describe('Session duration in minutes, if the user requests none.'),
      maxMinutes: integer(1, 10_080)
        .default(720)
        .describe('Maximum session duration that a user can request, in minutes. A session can be closed early.'),
    })
    .prefault({})
    .describe(
      'Signing sessions. A user opens a session with their password, then signs without sending the password again.',
    ),
  database: signerDatabase,
  audit: z
    .strictObject({
      anchor: z
        .strictObject({
          account: dnsLabel(NAME_LENGTH)
            .optional()
            .describe(
              'Name of the key in spec.keys that signs and pays for anchor transactions. Defaults to the first key.',
            ),
          everyMinutes: integer(1, 10_080)
            .default(60)
            .describe('Minutes between anchors. An anchor is sent only if there is a new checkpoint.'),
        })
        .optional()
        .describe(
          'Writes the hash of the latest checkpoint to the chain, so that a truncated log can be detected. Anchors are sent only while a user session is open. If omitted, no anchors are sent.',
        ),
      recordPrivateCalls: z
        .boolean()
        .optional()
        .describe(
          'Records the function and the arguments of private contract calls in the audit log, and keeps them with their approval requests. By default, they are erased when the request ends.',
        ),
      recordPrivateTransfers: z
        .boolean()
        .optional()
        .describe(
          'Records the terms of every private token transfer in the audit log, the history, events and statements, and keeps them with approval requests. By default, only a waiting request has them.',
        ),
    })
    .prefault({})
    .describe('Audit log settings.'),
  statements: z
    .strictObject({
      tokens: listSet(z.array(address).max(64))
        .optional()
        .describe(
          "Addresses of ERC-20 tokens to follow, besides the native coin and the policies' tokens. A private token also needs audit.recordPrivateTransfers. Changes apply without a restart.",
        ),
    })
    .optional()
    .describe('Account statements, and events about received funds.'),
  ledger,
  placement: z
    .enum(['Sidecar', 'Deployment'])
    .default('Sidecar')
    .describe(
      "Where signing runs. Sidecar (default) signs in the nodes' pods. Deployment signs in separate pods, so that node pods cannot reach the HSM or the database.",
    ),
  host,
  replicas: integer(1, MAX_REPLICAS)
    .optional()
    .describe(
      `Number of gateway pods, for placement Deployment. Defaults to ${DEFAULT_REPLICAS}. Each opens up to 10 database connections, and in Production needs its own Kubernetes node.`,
    ),
  rpc: z
    .strictObject(gatewayAccess)
    .prefault({})
    .describe(
      "Access control and limits of the signer's own gateways, for placement Deployment. `exposure` applies to both placements.",
    ),
  gateway: sidecarSettings("The signer's own gateways (container `door`). Only for placement Deployment."),
  pod: pod('the token and check Jobs, the provisioned Postgres and the gateways of placement Deployment'),
  deletionPolicy,
});

export const hsmSignerSpec = rules(
  specShape,
  ...imagePinned<z.output<typeof specShape>>('module.image', (self) => self.module.image),
  {
    rule: "self.environment == 'Development' || !self.module.path.contains('softhsm')",
    message:
      'module.path must be the PKCS#11 library of your HSM: SoftHSM stores keys in files, so it is allowed only in environment Development',
    check: (self) => self.environment === 'Development' || !self.module.path.includes('softhsm'),
  },
  {
    rule: "!self.module.path.contains('softhsm') || !has(self.token.serial)",
    message:
      'token.serial applies only to existing tokens: remove it, because SoftHSM assigns the serials of the tokens that the operator creates',
    check: (self) => !self.module.path.includes('softhsm') || self.token.serial === undefined,
  },
  {
    rule: "!self.module.path.contains('softhsm') || !has(self.token.replacements)",
    message:
      'token.replacements does not apply to SoftHSM: a SoftHSM token is restored with its Secret and keeps its serial',
    check: (self) => !self.module.path.includes('softhsm') || self.token.replacements === undefined,
  },
  {
    rule: "self.module.path.contains('softhsm') || has(self.module.image)",
    message: 'module.image must name the image that holds module.path: only SoftHSM has a default image',
    check: (self) => self.module.path.includes('softhsm') || self.module.image !== undefined,
    reason: 'FieldValueRequired',
  },
  {
    rule: "self.module.path.contains('softhsm') || has(self.token.pinSecretRef)",
    message:
      'token.pinSecretRef must be set for a module other than SoftHSM: name a Secret that holds the HSM PINs in the keys service-pin and account-pin',
    check: (self) => self.module.path.includes('softhsm') || self.token.pinSecretRef !== undefined,
    reason: 'FieldValueRequired',
  },
  {
    rule: "self.environment == 'Development' || has(self.token.pinSecretRef)",
    message:
      'token.pinSecretRef must be set outside environment Development: name a Secret with keys service-pin and account-pin',
    check: (self) => self.environment === 'Development' || self.token.pinSecretRef !== undefined,
    reason: 'FieldValueRequired',
  },
  {
    rule: "self.placement == 'Sidecar' || has(self.database.provision) || has(self.database.postgres)",
    message:
      'placement Deployment needs database.postgres (or database.provision in Development): its pods share accounts and nonces',
    check: (self) => self.placement === 'Sidecar' || !isEmbedded(self.database),
  },
  {
    rule: "self.environment == 'Development' || !has(self.database.provision)",
    message:
      'database.provision is allowed only in environment Development: set database.postgres to a server that is replicated and backed up',
    check: (self) => self.environment === 'Development' || self.database.provision === undefined,
  },
  {
    rule: "self.placement == 'Deployment' || !has(self.gateway)",
    message: 'gateway applies only to placement Deployment: set spec.gateway of each QuorumNode that uses this signer',
    check: (self) => self.placement === 'Deployment' || self.gateway === undefined,
  },
  {
    rule: "self.placement == 'Deployment' || !has(self.replicas)",
    message:
      'replicas applies only to placement Deployment: with Sidecar, each QuorumNode that uses this signer runs one gateway',
    check: (self) => self.placement === 'Deployment' || self.replicas === undefined,
  },
  {
    rule: "self.placement == 'Deployment' || !has(self.host)",
    message: "host needs placement Deployment: a signer never runs in another organization's pods",
    check: (self) => self.placement === 'Deployment' || self.host === undefined,
  },
  {
    rule: '!has(self.host) || self.host.organization != self.organization',
    message: "host.organization must be another organization: to use the organization's own nodes, remove host",
    check: (self) => self.host?.organization !== self.organization,
  },
  {
    rule: '!has(self.page) || self.issuers.exists(i, i.issuer == self.page.issuer)',
    message: 'page.issuer must equal an issuer in spec.issuers, or the gateways would refuse the tokens of its users',
    check: (self) => self.page === undefined || self.issuers.some(({ issuer }) => issuer === self.page?.issuer),
  },
  databaseRanges,
  ...moduleRules,
  ...successionRules,
  {
    rule: "self.policies.all(p, p.accounts.all(a, a == '*' || self.keys.exists(k, k.name == a)))",
    message: 'policies[].accounts must name entries of spec.keys, or "*" for all accounts',
    check: ({ policies: list, keys }) =>
      list.every(({ accounts }) => accounts.every((name) => name === '*' || keys.some((key) => key.name === name))),
  },
  notEmpty(
    'database.provision.storage.size',
    '!has(self.database.provision)',
    (self) => self.database.provision?.storage.size,
  ),
);

const custody = z.object({
  sensitive: z.boolean().describe("The key's value cannot be read in plaintext (CKA_SENSITIVE)."),
  extractable: z.boolean().describe('The key can be exported (CKA_EXTRACTABLE).'),
  alwaysSensitive: z.boolean().describe('The key has always been sensitive (CKA_ALWAYS_SENSITIVE).'),
  neverExtractable: z.boolean().describe('The key has never been extractable (CKA_NEVER_EXTRACTABLE).'),
  local: z.boolean().describe('The key was generated in the token (CKA_LOCAL).'),
});

const keyAttributes = custody.extend({
  sign: z.boolean().describe('The key can sign (CKA_SIGN).'),
  derive: z
    .boolean()
    .describe('Other keys can be derived from the key (CKA_DERIVE). True if the module does not report it.'),
  modifiable: z
    .boolean()
    .describe("The key's attributes can be changed (CKA_MODIFIABLE). True if the module does not report it."),
  signOnly: z
    .boolean()
    .optional()
    .describe(
      'The key can only sign (no CKA_DECRYPT, CKA_UNWRAP, CKA_SIGN_RECOVER or CKA_DERIVE). Absent if the module does not report these attributes.',
    ),
});

const sealingAttributes = custody.extend({
  decrypt: z.boolean().describe('The key can decrypt (CKA_DECRYPT).'),
  sign: z.boolean().describe('The key can sign (CKA_SIGN). True if the module does not report it.'),
  unwrap: z
    .boolean()
    .describe('The key can unwrap keys into the token (CKA_UNWRAP). True if the module does not report it.'),
  modifiable: z
    .boolean()
    .describe("The key's attributes can be changed (CKA_MODIFIABLE). True if the module does not report it."),
});

export const hsmSignerStatus = z.object({
  ...statusBase,
  volumeSize,
  checklist: checklistStatus,
  certificates: certificateStatuses,
  externalUrl,
  replicas: integer(0, 100_000).optional().describe('Number of gateway pods, with placement Deployment.'),
  readyReplicas: integer(0, 100_000).optional().describe('Number of those pods that are ready.'),
  accounts: listMap(
    z
      .array(
        z.object({
          name: text(63).describe('Name of the key in spec.keys.'),
          address: text(42).describe('Address of the account.'),
          publicKey: text(132).describe('Public key, uncompressed, hex with 0x04.'),
          keyId: text(128).describe('CKA_ID of the key, hex.'),
          succeeds: text(63).optional().describe('Name of the key that this key replaces.'),
          retired: z.boolean().optional().describe('Whether signing with the key is disabled.'),
          imported: z.boolean().optional().describe('The key was imported, so copies may exist outside the HSM.'),
          restored: z.boolean().optional().describe('The key was restored from a backup of the HSM.'),
          verified: z
            .boolean()
            .optional()
            .describe(
              'A gateway has made a valid signature with the key. Gateways test each key when a user logs in. Do not fund the account before.',
            ),
          problem: text(1024).optional().describe('Why a gateway cannot sign with the key.'),
          frozenSince: text(40)
            .optional()
            .describe('When an administrator froze the account, RFC 3339. A frozen account signs nothing for users.'),
          attributes: keyAttributes.optional().describe('Attributes of the private key, as read from the module.'),
        }),
      )
      .max(64),
    'name',
  )
    .optional()
    .describe('The accounts whose keys are in the token.'),
  token: z
    .object({
      label: text(32).describe('Label of the token.'),
      serial: text(32, 0).describe('Serial number of the token; empty if it has none.'),
    })
    .optional()
    .describe('The account token that the operator found or created.'),
  replacement: z
    .object({
      declared: listAtomic(
        z
          .array(
            z.object({
              from: text(16, 0).describe('Serial of the replaced token.'),
              to: text(16, 0).describe('Serial of its replacement.'),
            }),
          )
          .max(32),
      ).describe('`spec.token.replacements` as it was accepted.'),
      earlierSerials: listAtomic(z.array(text(32, 0)).max(1024)).describe(
        'Every serial that the account token has had before.',
      ),
      accountProof: z
        .enum(['Signature', 'PublicKey', 'FirstLogin'])
        .describe(
          'How the token Job matched the account keys: by signatures, by public keys (no `account-pin`), or not at all. Gateways always sign with each key at the first login.',
        ),
    })
    .optional()
    .describe('The last accepted replacement of a token.'),
  service: z
    .object({
      label: text(32).describe('Label of the token.'),
      serial: text(32, 0).describe('Serial number of the token; empty if it has none.'),
      address: text(42).describe('Address of the key.'),
      publicKey: text(132).describe('Public key, uncompressed, hex with 0x04; verifies the audit log.'),
      keyId: text(128).describe('CKA_ID of the key, hex.'),
      sealingKey: text(2048)
        .optional()
        .describe('RSA public key (PEM) that seals Tessera keys. The private key stays in the HSM.'),
      sealingKeyId: text(128).optional().describe('CKA_ID of the sealing key, hex.'),
      sealingKeyAttributes: sealingAttributes
        .optional()
        .describe('Attributes of the private sealing key, as read from the module.'),
      sealingKeyProblem: text(1024).optional().describe('Why the HSM has no sealing key.'),
    })
    .optional()
    .describe('The service token, with the key that signs audit log checkpoints and the key that seals Tessera keys.'),
  database: signerDatabaseStatus,
  policies: policyStatus,
  policyDefaultIgnored: z
    .boolean()
    .optional()
    .describe(
      "Whether `spec.policyDefault: Allow` is ignored, because it may be the CRD's former default and not a user's choice.",
    ),
});

export type HsmSignerSpec = z.output<typeof hsmSignerSpec>;
export type HsmSignerStatus = z.output<typeof hsmSignerStatus>;
export type HsmSigner = Resource<'HsmSigner', HsmSignerSpec, HsmSignerStatus>;

export const hsmSignerDefinition: KindDefinition = {
  resource: customResources.HsmSigner,
  shortName: 'hsm',
  description:
    "An HsmSigner is an organization's signer: a PKCS#11 module and token, the accounts whose keys the token holds, and who may use them. Nodes that reference it sign in their gateway.",
  spec: hsmSignerSpec,
  status: hsmSignerStatus,
  rules: [...nameRules.HsmSigner, onlyGrows('spec.database.provision')],
  columns: [
    {
      name: 'Account',
      type: 'string',
      jsonPath: '.status.accounts[0].address',
      description: 'Address of the first account.',
    },
    {
      name: 'Token',
      type: 'string',
      jsonPath: '.status.token.serial',
      description: 'Serial number of the token.',
      priority: 1,
    },
  ],
};
