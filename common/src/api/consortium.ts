import { z } from 'zod';
import { checklistStatus } from './checklist-report.ts';
import {
  address,
  CONSORTIUM_NAME_LENGTH,
  certificateStatuses,
  dataKey,
  date,
  dnsLabel,
  enode,
  environmentSchema,
  httpsUrl,
  immutable,
  integer,
  listAtomic,
  listMap,
  listSet,
  MAX_ORGANIZATIONS,
  NAME_LENGTH,
  neverAddedOrRemoved,
  ORGANIZATION_NAME_LENGTH,
  objectName,
  type Resource,
  type Rule,
  rules,
  sha256,
  statusBase,
  text,
  validCidr,
} from './common.ts';
import type { KindDefinition } from './definition.ts';
import { geth, networkId } from './geth.ts';
import { customResources } from './kinds.ts';
import { nameRules } from './name-rules.ts';
import { networkIdFollowsChain } from './network-id.ts';
import { disallowedNodes, permissionConfig, permissionConfigStays } from './permissioning.ts';
import { departed, tenantStatus } from './tenancy.ts';
import { passedTransitionsImmutable, transitionRecords, transitionRules, transitions } from './transitions.ts';
import { undeclaredValidatorsRules, validatorSelection, validatorSet } from './validator-selection.ts';

const SAFE = Number.MAX_SAFE_INTEGER;

const consensus = z
  .strictObject({
    algorithm: z
      .enum(['QBFT', 'IBFT', 'Raft'])
      .default('QBFT')
      .describe(
        'QBFT (default) or IBFT. Raft is not supported: such a Consortium is refused, or stalls with ConsensusUnsupported.',
      ),
    blockPeriodSeconds: integer(1, 3600).default(2).describe('Minimum time between blocks, in seconds.'),
    // GoQuorum sometimes loses two rounds in a row while a validator is down. With this default that takes 9 s, which
    // equals three default block periods plus one timeout.
    requestTimeoutSeconds: integer(1, 3600)
      .default(3)
      .describe('Timeout of the first consensus round, in seconds. It doubles with each round.'),
    maxRequestTimeoutSeconds: integer(1, 86400)
      .default(30)
      .describe(
        'Maximum round timeout, in seconds. If the maximum is missing or too low, a network that lost its quorum may never recover.',
      ),
    epochLength: integer(10, 10_000_000)
      .default(30_000)
      .describe('Number of blocks after which pending validator votes are discarded.'),
    emptyBlockPeriodSeconds: integer(1, 3600)
      .optional()
      .describe(
        'Minimum time between empty blocks, in seconds. Not recommended, because an idle proposer is indistinguishable from a failed one.',
      ),
  })
  .prefault({})
  .describe('Consensus settings. They are part of the genesis.');

export const consensusDefaults = consensus.parse(undefined);

const decimal = text(78).regex(/^(0|[1-9][0-9]*)$/);
const word = text(66, 3).regex(/^0x[0-9a-fA-F]{1,64}$/);

const account = z.strictObject({
  balance: decimal.describe('Balance in wei, a decimal string.'),
  code: text(49154, 2)
    .regex(/^0x([0-9a-fA-F]{2})*$/)
    .optional()
    .describe('Runtime code of a contract, hex with 0x.'),
  nonce: integer(0, Number.MAX_SAFE_INTEGER).optional().describe('Nonce of the account.'),
  storage: z
    .record(z.string(), word)
    .meta({ maxProperties: 1024 })
    .optional()
    .describe('Storage of a contract: slot to value, both 32 bytes in hex with 0x.'),
});

const ALLOC_KEY = /^0x[0-9a-fA-F]{40}$/;

const create = z.strictObject({
  gasLimit: decimal
    .default('60000000')
    .describe(
      "Block gas limit, as a decimal string. By default it is also the validators' gas target and upper bound, so that the limit does not drift.",
    ),
  alloc: rules(z.record(z.string(), account).meta({ maxProperties: 256 }), {
    rule: "self.all(key, key.matches('^0x[0-9a-fA-F]{40}$'))",
    message: 'keys of alloc must be addresses: 0x and 40 hex digits',
    check: (self) => Object.keys(self).every((key) => ALLOC_KEY.test(key)),
  })
    .default({})
    .describe('Accounts in the genesis block, keyed by address.'),
  privacy: z
    .boolean()
    .default(true)
    .describe(
      'Enables private transactions (default true). The genesis then omits the Berlin fork, because privacy and access lists are incompatible in GoQuorum.',
    ),
  privacyEnhancements: z
    .boolean()
    .optional()
    .describe(
      'Enables privacyFlag 1 (counterparty protection) and 3 (private state validation) in the genesis and in Tessera. Requires privacy. Defaults to false.',
    ),
});

const imported = rules(
  z.strictObject({
    genesis: text(524_288)
      .optional()
      .describe(
        'The genesis.json of the running network, unchanged. Unsafe settings are reported in status.genesis.verdicts.',
      ),
    configMapRef: z
      .strictObject({
        namespace: dnsLabel().describe(
          'Namespace of the ConfigMap. It must belong to a hosted organization, so that the operator can read it.',
        ),
        name: objectName.describe('Name of the ConfigMap.'),
        key: dataKey.default('genesis.json').describe('Key in the ConfigMap.'),
      })
      .optional()
      .describe(
        'ConfigMap that holds the genesis.json, as UTF-8, as UTF-16 with a byte order mark, or compressed with gzip (up to 8 MiB of JSON). If the key is missing, the key with the suffix .gz is read.',
      ),
  }),
  {
    rule: 'has(self.genesis) != has(self.configMapRef)',
    message: 'must have exactly one source of the genesis: set either genesis or configMapRef',
    check: (self) => (self.genesis !== undefined) !== (self.configMapRef !== undefined),
  },
);

const genesis = rules(
  z.strictObject({
    create: create.optional().describe('Creates the genesis of a new network.'),
    import: imported.optional().describe('Imports the genesis of a running network.'),
  }),
  {
    rule: 'has(self.create) != has(self.__import__)',
    message:
      'must have exactly one of create and import: set create: {} for a new network, or import for an existing one',
    check: (self) => (self.create !== undefined) !== (self.import !== undefined),
  },
  {
    rule: '!has(self.create) || self.create.privacy || !has(self.create.privacyEnhancements) || !self.create.privacyEnhancements',
    message: 'create.privacyEnhancements requires private transactions: remove it, or set create.privacy to true',
    check: ({ create }) => !create?.privacyEnhancements || create.privacy,
  },
).describe('Source of the genesis. Immutable, except that an import can be corrected until a node has started on it.');

const validator = rules(
  z.strictObject({
    organization: dnsLabel(ORGANIZATION_NAME_LENGTH).describe('Organization that runs the validator.'),
    node: dnsLabel(NAME_LENGTH).optional().describe('Name of the QuorumNode, for a hosted organization.'),
    address: address.optional().describe('Address of a remote validator.'),
    enode: enode.optional().describe('Enode URL of a remote validator.'),
  }),
  {
    rule: 'has(self.node) != has(self.address) && has(self.address) == has(self.enode)',
    message: 'must be either {organization, node} for a hosted node or {organization, address, enode} for a remote one',
    check: (self) =>
      (self.node !== undefined) !== (self.address !== undefined) &&
      (self.address === undefined) === (self.enode === undefined),
  },
);

/** 1 to 65535, in at most five digits. */
const PORT = String.raw`0{0,4}[1-9]|0{0,3}[1-9]\d|0{0,2}[1-9]\d\d|0?[1-9]\d{3}|[1-5]\d{4}|6[0-4]\d{3}|65[0-4]\d\d|655[0-2]\d|6553[0-5]`;

/** A pattern, because the API server multiplies a rule's cost by the maximum number of URLs in all organizations. */
export const tesseraUrl = text(512).regex(
  new RegExp(String.raw`^https://([\w.-]+|\[[\w.:]+\])(:(${PORT}))?(/[^\s@]*)?$`),
  'must name a host and, if any, a port from 1 to 65535, such as https://tessera.example:9000/; an IPv6 address is in brackets',
);

const remote = z.strictObject({
  enodes: listSet(z.array(enode).max(64)).default([]).describe("Enode URLs of the organization's nodes."),
  tesseraUrls: listSet(z.array(tesseraUrl).max(64))
    .default([])
    .describe(
      "URLs of the organization's Tessera nodes, such as https://tessera.example:9000/. An IPv6 address is in brackets.",
    ),
  cidrs: listSet(z.array(validCidr).max(64))
    .default([])
    .describe("CIDR ranges that the organization's nodes connect from."),
  caBundle: text(65536)
    .optional()
    .describe("PEM bundle of the CA that issues the organization's Tessera certificates."),
});

/** `<namespace>-tessera` must also fit the 63 characters of a namespace name. */
const SEGMENTED_LENGTH = 63 - '-tessera'.length;

const organization = rules(
  z.strictObject({
    name: dnsLabel(ORGANIZATION_NAME_LENGTH).describe('Name of the organization.'),
    namespace: rules(
      dnsLabel(),
      immutable('namespace', 'the namespace holds keys and data. Add a new organization instead'),
      {
        rule: "!self.startsWith('kube-') && self != 'default'",
        message: 'namespace must belong to the organization alone: use a name other than default and kube-*',
        check: (self) => !self.startsWith('kube-') && self !== 'default',
      },
    )
      .optional()
      .describe('Namespace of a hosted organization. Defaults to <consortium>-<organization>.'),
    hosted: z.boolean().default(true).describe('Whether this cluster runs the nodes of the organization.'),
    tenant: z
      .boolean()
      .optional()
      .describe(
        "Declares a tenant. Its new QuorumNodes and TesseraNodes are refused, and trouble in its namespace does not affect the Consortium's readiness.",
      ),
    transactionManagers: z
      .enum(['Shared', 'Namespace'])
      .optional()
      .describe(
        "Where TesseraNodes run. Shared (default) uses the organization's namespace. Namespace also creates <namespace>-tessera, for TesseraNodes with segment: Namespace.",
      ),
    jurisdictions: listSet(z.array(text(63).regex(/^[a-zA-Z0-9]([-a-zA-Z0-9_.]*[a-zA-Z0-9])?$/)).max(16))
      .optional()
      .describe("Regions (label topology.kubernetes.io/region) where the organization's data may be kept."),
    sla: z
      .strictObject({
        availability: text(8)
          .regex(/^(100|[0-9]{1,2}(\.[0-9]{1,4})?)$/)
          .describe('Percentage of time that the organization\'s validators seal blocks, for example "99.9".'),
      })
      .optional()
      .describe('The service level that the organization has committed to.'),
    contact: text(256).optional().describe('Contact details of the organization.'),
    privacyPolicy: httpsUrl.optional().describe("Link to the organization's privacy policy."),
    remote: remote.optional().describe('Connection details of an organization that runs outside this cluster.'),
  }),
  {
    rule: 'self.hosted != has(self.remote)',
    message:
      'must have remote exactly when hosted is false: remote holds the addresses of an organization outside this cluster',
    check: (self) => self.hosted !== (self.remote !== undefined),
  },
  {
    rule: 'self.hosted || !has(self.__namespace__)',
    message: 'namespace applies only to hosted organizations: remove it, or set hosted: true',
    check: (self) => self.hosted || self.namespace === undefined,
  },
  neverAddedOrRemoved('namespace', 'the namespace holds keys and data. Add a new organization instead'),
  {
    rule: 'self.hosted || !has(self.tenant) || !self.tenant',
    message: 'tenant applies only to hosted organizations: remove it, or set hosted: true',
    check: (self) => self.hosted || !self.tenant,
  },
  {
    rule: "!has(self.transactionManagers) || self.transactionManagers == 'Shared' || self.hosted",
    message: 'transactionManagers applies only to hosted organizations: remove it, or set hosted: true',
    check: (self) => self.transactionManagers !== 'Namespace' || self.hosted,
  },
  {
    rule: `!has(self.transactionManagers) || self.transactionManagers == 'Shared' || (has(self.__namespace__) ? size(self.__namespace__) <= ${SEGMENTED_LENGTH} : size(self.name) <= ${SEGMENTED_LENGTH - CONSORTIUM_NAME_LENGTH - 1})`,
    message: `transactionManagers: Namespace creates the namespace <namespace>-tessera: use a namespace of ${SEGMENTED_LENGTH} characters at most`,
    check: (self) =>
      self.transactionManagers !== 'Namespace' ||
      (self.namespace === undefined
        ? self.name.length <= SEGMENTED_LENGTH - CONSORTIUM_NAME_LENGTH - 1
        : self.namespace.length <= SEGMENTED_LENGTH),
  },
  {
    rule: "!has(oldSelf.transactionManagers) || oldSelf.transactionManagers == 'Shared' || (has(self.transactionManagers) && self.transactionManagers == 'Namespace')",
    message:
      'transactionManagers: Namespace cannot be reverted: that namespace holds keys and takes part in CA rotation. To run a TesseraNode in the main namespace, set its segment to Shared',
    reason: 'FieldValueForbidden',
  },
);

const EXPIRES_AFTER_DATE = 'expires must be later than date: set it to the last day of validity';

const document = rules(
  z.strictObject({
    url: httpsUrl.describe('URL of the document.'),
    sha256: sha256.describe('SHA-256 of the document, 64 hex digits.'),
    by: text(256)
      .optional()
      .describe(
        'Person or body that attests that the document was agreed. If omitted, control consortium.documents fails.',
      ),
    date: date
      .optional()
      .describe('Date of the attestation, YYYY-MM-DD. If omitted, control consortium.documents fails.'),
    expires: date
      .optional()
      .describe('Last day on which the document is valid, YYYY-MM-DD. If omitted, control consortium.documents fails.'),
  }),
  {
    rule: '!has(self.date) || !has(self.expires) || self.expires > self.date',
    message: EXPIRES_AFTER_DATE,
    check: (self) => self.date === undefined || self.expires === undefined || self.expires > self.date,
  },
);

const documents = z
  .strictObject({
    joining: document.optional().describe('Requirements for joining.'),
    governance: document.optional().describe('Governance.'),
    intellectualProperty: document.optional().describe('Ownership of intellectual property.'),
    liability: document.optional().describe('Liability.'),
    memberships: document.optional().describe('Memberships.'),
    activities: document.optional().describe('Activities.'),
  })
  .optional()
  .describe('Documents that the consortium agreed on.');

const attestation = rules(
  z.strictObject({
    control: text(63)
      .regex(/^[a-z]+\.[-a-z0-9]+$/)
      .describe('ID of the checklist control, for example tessera.allowlist-mfa.'),
    subject: text(63, 0)
      .default('')
      .describe('Organization that the attestation applies to. Empty for the whole consortium.'),
    by: text(256).describe('Person or body that gives the attestation.'),
    statement: text(1024).optional().describe('Text of the attestation.'),
    url: httpsUrl.describe('URL of the evidence, such as a report, a contract or meeting minutes.'),
    sha256: sha256.describe(
      'SHA-256 of the evidence, 64 hex digits. It lets an auditor detect a change to the linked file.',
    ),
    date: date.describe('Date of the attestation, YYYY-MM-DD.'),
    expires: date.describe('Last day on which the attestation is valid, YYYY-MM-DD.'),
  }),
  { rule: 'self.expires > self.date', message: EXPIRES_AFTER_DATE, check: (self) => self.expires > self.date },
);

const issuerRef = z
  .strictObject({
    name: objectName.describe('Name of the issuer.'),
    kind: z.enum(['Issuer', 'ClusterIssuer']).default('Issuer').describe('Kind of the issuer.'),
    group: text(253).default('cert-manager.io').describe('API group of the issuer.'),
  })
  .optional()
  .describe("A cert-manager issuer that signs certificates instead of the organizations' own CAs.");

const hibernate = z
  .boolean()
  .optional()
  .describe(
    "Stops all pods of the consortium in this cluster while true. Keys and volumes are kept. It is refused if validators in other clusters would lose their quorum. In Production, it requires annotation quorum-operator.io/confirm-hibernation with the Consortium's name.",
  );

const hibernationStatus = z
  .object({
    phase: z.enum(['Stopping', 'Stopped']).describe('Stopping while pods remain, and then Stopped.'),
    since: text(64).describe('Time at which the hibernation began, RFC 3339.'),
    waitingFor: text(1024).optional().describe('The pods and Jobs that must end before the next ones are stopped.'),
  })
  .optional()
  .describe('Present from the start of a hibernation until the network wakes.');

const specShape = z.strictObject({
  environment: environmentSchema.describe(
    'Production (default) or Development. Development allows a single Kubernetes node, no backups, no attestations, images without a digest and keys in Secrets. The checklist reports these as Fail, marked as relaxed.',
  ),
  chainId: rules(integer(1, 4_503_599_627_370_476), {
    rule: 'self != 1',
    message:
      'chainId must not be 1, the Ethereum main network: a transaction signed here could be replayed there; choose an unused chain ID',
    check: (self) => self !== 1,
  }).describe('Chain ID of the network. Signatures of public transactions include it.'),
  networkId,
  consensus,
  genesis,
  geth,
  transitions,
  permissionConfig,
  disallowedNodes,
  validators: listAtomic(z.array(validator).max(64))
    .default([])
    .describe(
      'The desired validator set. A new genesis starts with these validators. Later changes are applied by validator votes, unless a contract selects the validators. Omit it to run only members of an imported network whose validators others run.',
    ),
  organizations: listMap(z.array(organization).min(1).max(MAX_ORGANIZATIONS), 'name').describe(
    'The members of the consortium.',
  ),
  discovery: rules(
    z.enum(['Static', 'Enabled']),
    immutable('discovery', 'all members agree on it when the consortium is created'),
  )
    .default('Static')
    .describe(
      'How nodes find their peers. Static (default) uses peer lists. Enabled is not supported, and stalls with DiscoveryUnsupported. Immutable.',
    ),
  issuerRef,
  documents,
  attestations: listMap(z.array(attestation).max(4 * MAX_ORGANIZATIONS), 'control', 'subject')
    .optional()
    .describe(
      'Attestations for controls that the operator cannot check. The operator warns 30 days before an attestation expires. After it expires, its control fails.',
    ),
  rollout: z
    .strictObject({
      paused: z
        .boolean()
        .optional()
        .describe("While true, configuration changes restart none of the consortium's nodes in this cluster."),
    })
    .optional()
    .describe('Rollout settings for all nodes of the consortium.'),
  suspend: z.boolean().optional().describe('Suspends reconciliation while true. Nothing is deleted.'),
  hibernate,
});

type Shape = z.output<typeof specShape>;

/** Number of faulty validators that n validators tolerate. */
const tolerated = (n: number) => Math.floor((n - 1) / 3);
const held = (self: Shape, name: string) => self.validators.filter((v) => v.organization === name).length;
const relaxed = (self: Shape) => self.environment === 'Development' || self.genesis.import !== undefined;

/** Spreads one requirement over several CEL rules, because the API server limits the cost of each to a million steps. */
function inParts(parts: readonly string[], { check, ...rest }: Omit<Rule<Shape>, 'rule'>): Rule<Shape>[] {
  return parts.map((rule, index) => (index === 0 ? { rule, ...rest, check } : { rule, ...rest }));
}

const GRID = Math.ceil(Math.sqrt(MAX_ORGANIZATIONS));

/**
 * CEL for "no two rows share a namespace", or no two columns, with the organizations laid out in a square. Any two
 * entries differ in their row or their column. Comparing them pair by pair costs too much, and Kubernetes 1.32 has no
 * `distinct`.
 */
function disjointNamespaces(lines: 'rows' | 'columns'): string {
  const range = JSON.stringify([...Array(GRID).keys()]);
  const [across, along] = lines === 'rows' ? [GRID, 1] : [1, GRID];
  const namespacesIn = (line: string): string => {
    const index = `${line} * ${across} + k * ${along}`;
    const namespace = `self.organizations[${index}].__namespace__`;
    return `${range}.map(k, ${index} < size(self.organizations) && has(${namespace}), ${namespace})`;
  };
  // Every status write runs the rule too, which would take seconds.
  const unchanged = 'oldSelf.hasValue() && oldSelf.value().organizations == self.organizations';
  return `(${unchanged}) || ${range}.all(a, a * ${across} >= size(self.organizations) || ${range}.all(b, b >= a || !sets.intersects(${namespacesIn('a')}, ${namespacesIn('b')})))`;
}

/** CEL for "these attestations name known organizations". */
function knownSubjects(selected: string): string {
  return `!has(self.attestations) || sets.contains(self.organizations.map(o, o.name), self.attestations.map(a, a.subject != '' && ${selected}, a.subject))`;
}

const specRules: Rule<Shape>[] = [
  ...transitionRules,
  ...undeclaredValidatorsRules,
  permissionConfigStays,
  {
    rule: 'has(self.genesis.__import__) || !has(self.geth) || (!has(self.geth.blockPeriodSeconds) && !has(self.geth.requestTimeoutSeconds))',
    message:
      'geth.blockPeriodSeconds and geth.requestTimeoutSeconds apply only to an imported genesis: set them in consensus, or change them with transitions',
    check: ({ genesis, geth }) =>
      genesis.import !== undefined || (geth?.blockPeriodSeconds ?? geth?.requestTimeoutSeconds) === undefined,
  },
  {
    rule: "self.consensus.algorithm != 'Raft' || (self.environment == 'Development' && self.organizations.size() == 1)",
    message:
      'consensus.algorithm must be QBFT or IBFT: Raft lets a single faulty organization rewrite the chain, and the operator does not run it',
    check: (self) =>
      self.consensus.algorithm !== 'Raft' || (self.environment === 'Development' && self.organizations.length === 1),
  },
  {
    rule: "self.environment == 'Development' || has(self.genesis.__import__) || self.validators.size() >= 4",
    message:
      'validators must be at least 4 outside environment Development: a smaller network tolerates no failure (n >= 3f + 1)',
    check: (self) => relaxed(self) || self.validators.length >= 4,
  },
  {
    rule: "self.environment == 'Development' || has(self.genesis.__import__) || self.validators.all(v, self.validators.filter(w, w.organization == v.organization).size() <= (self.validators.size() - 1) / 3)",
    message:
      'validators must be spread: no organization may hold more than f = floor((n - 1) / 3) of them outside environment Development, or it alone could halt the chain',
    check: (self) =>
      relaxed(self) || self.validators.every((v) => held(self, v.organization) <= tolerated(self.validators.length)),
  },
  {
    rule: 'sets.contains(self.organizations.map(o, o.name), self.validators.map(v, v.organization))',
    message: 'validators[].organization must name an entry of organizations',
    check: (self) => self.validators.every((v) => self.organizations.some((o) => o.name === v.organization)),
  },
  {
    rule: '!sets.intersects(self.organizations.map(o, has(o.tenant) && o.tenant, o.name), self.validators.map(v, v.organization))',
    message:
      'validators[].organization must not name a tenant: remove the validator, or remove tenant from the organization',
    check: (self) => !self.organizations.some((o) => o.tenant && held(self, o.name) > 0),
  },
  {
    rule: '[true, false].all(hosted, !sets.intersects(self.organizations.map(o, o.hosted == hosted, o.name), self.validators.map(v, has(v.node) != hosted, v.organization)))',
    message:
      'validators must be {organization, node} for a hosted organization, and {organization, address, enode} for a remote organization',
    check: (self) =>
      self.validators.every((v) =>
        self.organizations.every((o) => o.name !== v.organization || o.hosted === (v.node !== undefined)),
      ),
  },
  {
    rule: 'self.validators.all(v, self.validators.exists_one(w, w.organization == v.organization && (has(v.node) ? has(w.node) && w.node == v.node : has(w.address) && has(v.address) && w.address == v.address)))',
    message: 'validators must not name the same node twice',
    check: (self) => {
      const names = self.validators.map((v) => `${v.organization}/${v.node ?? v.address}`);
      return new Set(names).size === names.length;
    },
  },
  ...inParts([disjointNamespaces('rows'), disjointNamespaces('columns')], {
    optionalOldSelf: true,
    message: 'organizations must not share a namespace: use one namespace per organization',
    check: (self) => {
      const names = self.organizations.flatMap((o) => o.namespace ?? []);
      return new Set(names).size === names.length;
    },
  }),
  ...inParts(["a.control.startsWith('consortium.')", "!a.control.startsWith('consortium.')"].map(knownSubjects), {
    message: 'attestations[].subject must name an entry of organizations, or be left out for the whole consortium',
    check: (self) =>
      (self.attestations ?? []).every(
        ({ subject }) => subject === '' || self.organizations.some(({ name }) => name === subject),
      ),
  }),
  {
    rule: 'has(self.genesis.__import__) || self.consensus.maxRequestTimeoutSeconds >= 5 * self.consensus.requestTimeoutSeconds',
    message:
      'consensus.maxRequestTimeoutSeconds must be at least five times requestTimeoutSeconds: with a lower cap, validators may never reach the same round after a partition',
    check: (self) =>
      self.genesis.import !== undefined ||
      self.consensus.maxRequestTimeoutSeconds >= 5 * self.consensus.requestTimeoutSeconds,
  },
  {
    rule: 'has(self.genesis.__import__) || self.consensus.requestTimeoutSeconds > self.consensus.blockPeriodSeconds',
    message:
      'consensus.requestTimeoutSeconds must be more than blockPeriodSeconds: otherwise each round times out before its block is due',
    check: (self) =>
      self.genesis.import !== undefined || self.consensus.requestTimeoutSeconds > self.consensus.blockPeriodSeconds,
  },
  {
    rule: 'has(self.genesis.__import__) || !has(self.consensus.emptyBlockPeriodSeconds) || self.consensus.emptyBlockPeriodSeconds <= self.consensus.requestTimeoutSeconds',
    message:
      'consensus.emptyBlockPeriodSeconds must not exceed requestTimeoutSeconds: each round would time out on an idle chain, which can halt it. Lower or remove the field',
    check: (self) =>
      self.genesis.import !== undefined ||
      self.consensus.emptyBlockPeriodSeconds === undefined ||
      self.consensus.emptyBlockPeriodSeconds <= self.consensus.requestTimeoutSeconds,
  },
];

export const consortiumSpec = rules(specShape, ...specRules);

export const consortiumStatus = z.object({
  ...statusBase,
  checklist: checklistStatus,
  genesis: z
    .object({
      sha256: sha256.describe('SHA-256 of the genesis.json that nodes use.'),
      configHash: text(128).describe('Digest of the settings that must be identical on all nodes.'),
      chainId: integer(0, Number.MAX_SAFE_INTEGER).describe('Chain ID in the genesis.'),
      hash: text(66).optional().describe('Hash of block 0 as nodes report it.'),
      inUse: z
        .boolean()
        .optional()
        .describe('True once a node has started on an imported genesis. Until then the genesis can be corrected.'),
      privacyEnhancements: z.boolean().optional().describe('True if the genesis enables privacy enhancements.'),
      validatorSelection,
      verdicts: listAtomic(
        z
          .array(
            z.object({
              setting: text(256).describe('Path in genesis.json, such as config.qbft.maxRequestTimeoutSeconds.'),
              verdict: z
                .enum(['Safe', 'Risky', 'Fatal'])
                .describe(
                  'Safe, Risky or Fatal. With Risky, the network runs but can halt, lose data or crash, as the message explains. With Fatal, nodes refuse to start or never seal a block.',
                ),
              message: text(1024).describe('Effect of the setting.'),
            }),
          )
          .max(64),
      )
        .optional()
        .describe(
          'Assessment of the settings of an imported genesis, worst first. The first node does not start while one is Fatal.',
        ),
      consensus: listAtomic(
        z
          .array(
            z.object({
              block: integer(0, SAFE).describe('First block that the settings apply to.'),
              algorithm: z.enum(['QBFT']).optional().describe('QBFT, if the network switched to it from IBFT.'),
              blockPeriodSeconds: integer(1, SAFE).describe('Minimum time between blocks, in seconds.'),
              emptyBlockPeriodSeconds: integer(1, SAFE)
                .optional()
                .describe('Minimum time between empty blocks, in seconds. If absent, blockPeriodSeconds applies.'),
              requestTimeoutSeconds: integer(1, SAFE).describe('Timeout of the first consensus round, in seconds.'),
              maxRequestTimeoutSeconds: integer(1, SAFE)
                .optional()
                .describe('Maximum round timeout, in seconds. If absent, the timeout doubles without limit.'),
              epochLength: integer(1, SAFE).describe(
                'Number of blocks after which pending validator votes are discarded.',
              ),
            }),
          )
          .max(64),
      )
        .optional()
        .describe(
          'Consensus settings of an imported genesis and its transitions. The operator uses these instead of spec.consensus.',
        ),
    })
    .optional()
    .describe('The genesis that this network runs on.'),
  highestBlock: z
    .object({
      number: integer(0, SAFE).describe('Number of the block.'),
      time: text(64)
        .optional()
        .describe('Time of the block, RFC 3339. Absent while a restored Consortium does not know the height.'),
      lossConfirmedAt: text(64)
        .optional()
        .describe('Time at which annotation quorum-operator.io/confirm-lost-blocks last lowered the number, RFC 3339.'),
    })
    .optional()
    .describe(
      'The highest block that a node has reported, updated about once a minute. A validator that starts with fewer blocks does not seal until it has fetched them.',
    ),
  transitions: transitionRecords,
  chainConfiguration: z
    .object({
      configMap: text(253).describe('ConfigMap with the current genesis.json, including all transitions.'),
      sha256: sha256.describe('SHA-256 of that genesis.json.'),
      configHash: text(128).describe('Digest of the settings in that genesis.json.'),
      missing: listAtomic(z.array(text(320)).max(256)).describe(
        'Nodes in this cluster that have not yet reported these settings, and remote organizations that have not yet confirmed them.',
      ),
      missingNext: listAtomic(z.array(text(320)).max(256))
        .optional()
        .describe('The nodes and remote organizations that lack the next transition. Absent if none is pending.'),
    })
    .optional()
    .describe('The current chain configuration, and the nodes and organizations that do not use it yet.'),
  validators: listAtomic(
    z
      .array(
        z.object({
          organization: text(63).describe('Name of the organization.'),
          node: text(63).optional().describe('Name of the QuorumNode, for a hosted organization.'),
          address: text(42).describe('Address of the validator.'),
          ready: z.boolean().optional().describe('Whether the QuorumNode is Ready. Absent for a remote validator.'),
        }),
      )
      .max(64),
  )
    .optional()
    .describe('The declared validators.'),
  validatorSet,
  networkId: integer(0, SAFE)
    .optional()
    .describe('Network ID on which the nodes receive blocks. Absent while a rollout can change the ID.'),
  organizations: listMap(
    z
      .array(
        z.object({
          name: text(63).describe('Name of the organization.'),
          namespace: text(63).optional().describe('Namespace of a hosted organization.'),
          caNotAfter: text(64).optional().describe("Expiry time of the organization's CA certificate, RFC 3339."),
          ...tenantStatus,
        }),
      )
      .max(MAX_ORGANIZATIONS),
    'name',
  )
    .optional()
    .describe('The organizations.'),
  departed,
  hibernation: hibernationStatus,
  certificates: certificateStatuses,
  summary: text(256).optional().describe('One-line summary of the organizations and nodes.'),
});

export type ConsortiumSpec = z.output<typeof consortiumSpec>;
export type ConsortiumStatus = z.output<typeof consortiumStatus>;
export type Consortium = Resource<'Consortium', ConsortiumSpec, ConsortiumStatus>;

const CORRECTABLE = [
  'has(self.spec.genesis.__import__) && has(oldSelf.spec.genesis.__import__)',
  '(!has(oldSelf.status) || !has(oldSelf.status.genesis) || (!has(oldSelf.status.genesis.inUse) && !has(oldSelf.status.genesis.hash)))',
].join(' && ');

/** These rules are on the whole object, because only the status shows whether a node has started. */
const genesisIsFixed = ['chainId', 'consensus', 'genesis'].map((field) => ({
  rule: `self.spec.${field} == oldSelf.spec.${field} || (${CORRECTABLE})`,
  message: `${field} cannot be changed: it defines the genesis. An imported genesis can be corrected until the first node starts. A recreated Consortium keeps the stored genesis. For a new, empty chain, create a Consortium with another name and other namespaces`,
  reason: 'FieldValueForbidden',
  fieldPath: `.spec.${field}`,
}));

export const consortiumDefinition: KindDefinition = {
  resource: customResources.Consortium,
  shortName: 'qc',
  description:
    'A Consortium is one GoQuorum network: its genesis, consensus settings, organizations and validators. Each organization hosted in this cluster gets a namespace and a CA.',
  spec: consortiumSpec,
  status: consortiumStatus,
  rules: [...nameRules.Consortium, passedTransitionsImmutable, ...genesisIsFixed, networkIdFollowsChain],
  columns: [
    { name: 'Chain', type: 'integer', jsonPath: '.spec.chainId', description: 'Chain ID of the network.' },
    {
      name: 'Summary',
      type: 'string',
      jsonPath: '.status.summary',
      description: 'One-line summary of the organizations and nodes.',
    },
  ],
};
