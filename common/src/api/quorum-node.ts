import { z } from 'zod';
import { ports } from '../base/names.ts';
import { checklistStatus } from './checklist-report.ts';
import {
  BEFORE_RECREATING,
  certificateStatuses,
  deletionPolicy,
  dnsLabel,
  image,
  imagePinned,
  immutable,
  integer,
  listAtomic,
  listSet,
  localRef,
  membership,
  neverAddedOrRemoved,
  objectName,
  type Resource,
  rules,
  statusBase,
  text,
} from './common.ts';
import { memoryLimitFrom, resources, sidecarSettings } from './container-resources.ts';
import type { KindDefinition } from './definition.ts';
import { exposure } from './exposure.ts';
import { clientPods, externalUrl, gatewayExposure } from './gateway-exposure.ts';
import { issuers } from './issuer.ts';
import { customResources } from './kinds.ts';
import { nameRules } from './name-rules.ts';
import { pod } from './pod.ts';
import { notEmpty, onlyGrows, storage, volumeSize } from './storage.ts';
import { tenants, tenantUse } from './tenancy.ts';
import { transitionReports } from './transitions.ts';

const ORIGIN = '^https://[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?$';

const origin = rules(text(269), {
  rule: `self.matches('${ORIGIN}')`,
  message:
    "must be an exact https origin such as https://app.example.com: '*', wildcards, paths and plain http are refused",
  check: (self) => new RegExp(ORIGIN).test(self),
});

const limits = z
  .strictObject({
    requestsPerSecond: integer(1, 100_000).default(200).describe('Sustained requests per second for each caller.'),
    burst: integer(1, 200_000).default(400).describe('Requests that one caller may send at once.'),
    concurrency: integer(1, 10_000).default(256).describe('Maximum number of concurrent requests.'),
    maxBodyBytes: integer(1024, 104_857_600)
      .default(5_242_880)
      .describe('Maximum size of a request body, in bytes. A value above 12582912 (12 MiB) counts as 12 MiB.'),
    maxBatch: integer(1, 1000).default(100).describe('Maximum number of calls in a JSON-RPC batch.'),
  })
  .prefault({})
  .describe('Rate and size limits of the gateway.');

export const gatewayAccess = {
  clients: listAtomic(z.array(clientPods).max(64))
    .default([])
    .describe('Pods that may connect to the gateway. NetworkPolicies block other clients.'),
  cors: listSet(z.array(origin).max(64))
    .default([])
    .describe('Origins allowed for CORS requests. Each must be an exact https origin.'),
  limits,
  exposure: gatewayExposure,
};

const { clients, cors } = gatewayAccess;

const tracing = z
  .strictObject({
    enabled: z
      .boolean()
      .default(false)
      .describe(
        "Answers debug_traceTransaction at this node's gateway, for tokens with the scope rpc://debug_traceTransaction.",
      ),
    timeoutSeconds: integer(1, 60).default(10).describe('Time limit of one trace, including the wait for its turn.'),
    concurrency: integer(1, 16).default(2).describe('Traces that the node runs at the same time. Others wait.'),
  })
  .optional()
  .describe('Tracing of public transactions, for block explorers. Members only. A change restarts the node.');

const rpc = z
  .strictObject({ clients, cors, issuers, limits, tracing, exposure: gatewayExposure })
  .prefault({})
  .describe('Access control and limits for JSON-RPC.');

/**
 * Flags that weaken the node or that the operator sets itself. Matched by family, so that a flag from a later release
 * (`--http.something`) is refused too.
 */
const REFUSED_FLAGS =
  '^--(unlock|password|keystore|allow-insecure|personal|signer|usb|nousb|pcsc|plugins|account-plugin|raft|http|ws|rpc|graphql|ipc|noipc|authrpc|js|exec|preload|dev|config|datadir|nodekey|bootnodes|nodiscover|discovery|v5disc|netrestrict|nat|port|mine|miner|istanbul|permissioned|ptm|qlight|multitenancy|revertreason|immutabilitythreshold|emitcheckpoints|privacymarker|metrics|pprof|verbosity|vmodule|log|networkid|gcmode|syncmode|override|vm|allow)';

const argument = rules(text(256), {
  rule: `self.matches('^--[a-z0-9][-a-z0-9.]*(=[^ ]*)?$') && !self.matches('${REFUSED_FLAGS}')`,
  message:
    'must be one safe flag as --name or --name=value: flags for unlocking, personal, plugins, raft, http, ws, ipc, discovery, keys and mining are not allowed. Use the fields of this resource or of the Consortium',
  check: (self) => /^--[a-z0-9][-a-z0-9.]*(=[^ ]*)?$/.test(self) && !new RegExp(REFUSED_FLAGS).test(self),
});

const rollout = z
  .strictObject({
    paused: z
      .boolean()
      .optional()
      .describe(
        'While true, configuration changes do not restart the pod. `kubectl quorum rollout pause` sets this field.',
      ),
    onFailure: z
      .enum(['Stop', 'RollBack'])
      .default('Stop')
      .describe(
        'What happens if the node fails to start after a change. Stop (default) leaves the node as it is. RollBack restores its previous configuration. In both cases the rollout stops for all other nodes.',
      ),
    progressDeadlineSeconds: integer(60, 86_400)
      .default(600)
      .describe('Seconds that a restarted node has to start serving before its rollout fails.'),
  })
  .prefault({})
  .describe('Rollout settings. The nodes of a consortium restart one at a time, members before validators.');

const adopt = rules(
  z.strictObject({
    claimName: objectName.describe('PersistentVolumeClaim in the same namespace that holds the chain data.'),
    path: rules(text(255, 0), {
      rule: "self == '' || self.split('/').all(part, part.matches('^[A-Za-z0-9._-]+$') && part != '.' && part != '..')",
      message: 'path must be a folder inside the volume, such as goquorum/data: no leading slash, no . and no ..',
      check: (self) =>
        self === '' || self.split('/').every((part) => /^[A-Za-z0-9._-]+$/.test(part) && !/^\.\.?$/.test(part)),
    })
      .default('')
      .describe(
        "Directory in the volume that was geth's --datadir. It contains the directory geth. Defaults to the root of the volume.",
      ),
    mode: z
      .enum(['InPlace', 'Copy'])
      .default('InPlace')
      .describe(
        'InPlace (default) runs the node on this volume. Copy copies the data to a new volume and does not modify this one.',
      ),
  }),
  immutable('adopt', `a node adopts data only once. Create a new resource. ${BEFORE_RECREATING}`),
).describe(
  'Adopts the chain data of an existing node. The operator verifies that the data belongs to this network before anything writes to it. The node key goes into Secret <name>-nodekey.',
);

const specShape = z.strictObject({
  ...membership,
  role: z
    .enum(['Validator', 'Member'])
    .describe('A Validator seals blocks and cannot use Tessera. A Member serves applications.'),
  image: image.optional().describe('Image of GoQuorum, by digest. Optional in Development only.'),
  tesseraRef: z
    .strictObject({
      name: objectName.describe('Name of the TesseraNode.'),
      namespace: dnsLabel()
        .optional()
        .describe(
          "Namespace of the TesseraNode. Use <namespace>-tessera for a TesseraNode with segment: Namespace. Defaults to the node's namespace.",
        ),
    })
    .optional()
    .describe('TesseraNode that this member sends private payloads to.'),
  signerRef: localRef.optional().describe("HsmSigner that this node's gateway signs with."),
  rpc,
  tenants,
  exposure: exposure(ports.peer, 'node'),
  storage: storage('10Gi'),
  adopt: adopt.optional(),
  resources: resources(memoryLimitFrom('16Mi')),
  gateway: sidecarSettings("The node's gateway (container `door`), including a signer that runs in it."),
  pod: pod("the node's pod and its adoption Job"),
  logging: z
    .strictObject({
      verbosity: integer(0, 5).default(3).describe('0 silent, 1 error, 2 warning, 3 info (default), 4 debug, 5 trace.'),
    })
    .prefault({})
    .describe('Logging settings.'),
  gcMode: z
    .enum(['Archive', 'Full'])
    .default('Archive')
    .describe(
      'Archive (default) writes the state of every block to disk. Full keeps recent state in memory only, so final blocks can be replaced if a quorum of validators is killed at once.',
    ),
  rollout,
  extraArgs: listAtomic(z.array(argument).max(32))
    .optional()
    .describe("Additional geth flags, such as --cache=2048. Flags that weaken the node's security are refused."),
  deletionPolicy,
  suspend: z.boolean().optional().describe('Suspends reconciliation while true. The node keeps running.'),
});

export const quorumNodeSpec = rules(
  specShape,
  neverAddedOrRemoved(
    'adopt',
    `a node adopts data only at its first start. Create a new resource. ${BEFORE_RECREATING}`,
  ),
  ...imagePinned<z.output<typeof specShape>>('image', (self) => self.image),
  notEmpty('storage.size', "has(self.adopt) && self.adopt.mode == 'InPlace'", (self) =>
    self.adopt?.mode === 'InPlace' ? undefined : self.storage.size,
  ),
  {
    rule: "self.role == 'Member' || !has(self.tesseraRef)",
    message: 'tesseraRef must not be set on a Validator: GoQuorum exits when its Tessera is unavailable. Use a Member',
    check: (self) => self.role === 'Member' || self.tesseraRef === undefined,
  },
  {
    rule: "self.environment == 'Development' || self.role == 'Member' || self.gcMode != 'Full'",
    message:
      'gcMode must be Archive for a Validator outside environment Development: Full keeps recent state only in memory, so final blocks can be lost if a quorum of validators is killed at once. Remove gcMode, or use a Member',
    check: (self) => self.environment === 'Development' || self.role === 'Member' || self.gcMode !== 'Full',
  },
  {
    rule: "self.role == 'Member' || !has(self.rpc.tracing) || !self.rpc.tracing.enabled",
    message:
      'rpc.tracing must not be enabled on a Validator: traces compete with consensus for CPU and memory; use a Member',
    check: (self) => self.role === 'Member' || self.rpc.tracing?.enabled !== true,
  },
  {
    rule: '!has(self.tenants) || !has(self.tesseraRef)',
    message:
      "tenants must not be set together with tesseraRef: tenants could read the node's private state. Use a Member without Tessera",
    check: (self) => self.tenants === undefined || self.tesseraRef === undefined,
  },
  {
    rule: "!has(self.tenants) || self.role == 'Member' || self.environment == 'Development'",
    message:
      'tenants must not be set on a Validator outside environment Development: their requests compete with consensus. Use a Member',
    check: (self) => self.tenants === undefined || self.role === 'Member' || self.environment === 'Development',
  },
  {
    rule: '!has(self.tenants) || !(self.organization in self.tenants.organizations)',
    message: "tenants.organizations must not list the node's own organization, which it always serves",
    check: (self) => !self.tenants?.organizations.includes(self.organization),
  },
);

export const quorumNodeStatus = z.object({
  ...statusBase,
  volumeSize,
  checklist: checklistStatus,
  certificates: certificateStatuses,
  enode: text(300).optional().describe('Enode URL by which peers reach the node.'),
  externalEnode: text(420)
    .optional()
    .describe('Enode URL for peers outside the cluster. Give it to their administrators. See spec.exposure.'),
  externalUrl,
  address: text(42).optional().describe('Address of the node key, as in the validator set.'),
  nodeId: text(128).optional().describe('Public node key, 128 hex digits.'),
  peers: integer(0, 100_000).optional().describe('Connected peers. Absent while unknown.'),
  validator: z.boolean().optional().describe('Whether the node is in the validator set of the chain.'),
  consortiumGeneration: integer(0, Number.MAX_SAFE_INTEGER)
    .optional()
    .describe('Generation of the Consortium that this status is based on.'),
  networkId: integer(0, Number.MAX_SAFE_INTEGER).optional().describe('Network ID of the geth that last responded.'),
  lastBlock: z
    .object({
      number: integer(0, Number.MAX_SAFE_INTEGER).describe('Number of the block.'),
      time: text(64).describe('Time of the block, RFC 3339.'),
    })
    .optional()
    .describe(
      'A block that the node has. While blocks arrive it is updated once a minute, so it is not the head of the chain.',
    ),
  tenants: tenantUse,
  image: text(512).optional().describe('Image of the running node.'),
  digest: text(128).optional().describe('Digest of the running image.'),
  clientVersion: text(256).optional().describe('Client version that the node reports.'),
  genesisHash: text(66).optional().describe('Hash of block 0 that the node runs on.'),
  requestedGenesis: text(64)
    .optional()
    .describe(
      'SHA-256 of the imported genesis.json that this node was ready to start on. The Consortium then sets status.genesis.inUse.',
    ),
  configHash: text(128)
    .optional()
    .describe(
      "Digest of the node's chain configuration. Set only if the configuration that the node reports matches its genesis.json.",
    ),
  transitions: transitionReports,
  rollout: z
    .object({
      phase: z
        .enum(['Complete', 'Waiting', 'Paused', 'Restarting', 'Draining', 'Failed', 'RolledBack'])
        .describe('Phase of the rollout on this node.'),
      since: text(64).meta({ format: 'date-time' }).describe('Start time of the phase, RFC 3339.'),
      message: text(2048, 0).describe('What the rollout is waiting for, or why it failed.'),
      goesFirst: z
        .boolean()
        .optional()
        .describe('True while the node restarts before others, because another gateway of its signer was upgraded.'),
      goodRevision: text(253)
        .optional()
        .describe('ControllerRevision of the last configuration with which the node was serving.'),
      failed: z
        .object({
          template: text(64).describe('Digest of the configuration that failed to start.'),
          images: text(1100).describe('Images of that configuration: GoQuorum and sidecar.'),
        })
        .optional()
        .describe('The configuration that failed to start. Other nodes do not roll out the same images.'),
    })
    .optional()
    .describe('Rollout of the latest configuration.'),
  adoption: z
    .object({
      time: text(64).meta({ format: 'date-time' }).describe('Time of the verification, RFC 3339.'),
      genesisHash: text(66).describe('Hash of block 0 of the data, and of the declared genesis.'),
      genesisSha256: text(64).optional().describe('SHA-256 of the genesis.json that the data was checked against.'),
      block: integer(0, Number.MAX_SAFE_INTEGER).describe('Last block in the data.'),
      message: text(1024, 0).describe('Result of the verification.'),
    })
    .optional()
    .describe('Verification that the adopted chain data belongs to this network.'),
  startedAt: text(64).meta({ format: 'date-time' }).optional().describe('Time at which geth started, RFC 3339.'),
  lastStop: z
    .object({
      time: text(64).meta({ format: 'date-time' }).describe('Time at which geth exited, RFC 3339.'),
      exitCode: integer(-1, 255).optional().describe('Exit code of geth. Absent if the operator did not observe it.'),
      graceful: z
        .boolean()
        .optional()
        .describe(
          'Whether geth shut down cleanly on SIGTERM and wrote all its data. Absent if the operator did not observe the shutdown.',
        ),
      message: text(1024, 0).describe('Description of the shutdown.'),
      block: integer(0, Number.MAX_SAFE_INTEGER)
        .optional()
        .describe(
          'Last block that the node is known to have had. After an unclean or unobserved shutdown, or a restart that lowered its head, the node must reach this block again before it counts as recovered.',
        ),
      headVerified: z
        .boolean()
        .optional()
        .describe(
          'Whether the node has recovered from an unclean or unobserved shutdown, or a restart that lowered its head: it has that block again, the state of its head block is readable, and that block matches the other nodes.',
        ),
    })
    .optional()
    .describe('The last shutdown of geth.'),
});

export type QuorumNodeSpec = z.output<typeof quorumNodeSpec>;
export type QuorumNodeStatus = z.output<typeof quorumNodeStatus>;
export type QuorumNode = Resource<'QuorumNode', QuorumNodeSpec, QuorumNodeStatus>;

export const quorumNodeDefinition: KindDefinition = {
  resource: customResources.QuorumNode,
  shortName: 'qn',
  description:
    'A QuorumNode is one GoQuorum node, either a validator or a member. Clients reach it only through its gateway, which terminates TLS, checks tokens and enforces limits. The gateway also signs if the node references an HsmSigner.',
  spec: quorumNodeSpec,
  status: quorumNodeStatus,
  rules: [...nameRules.QuorumNode, onlyGrows('spec')],
  columns: [
    { name: 'Role', type: 'string', jsonPath: '.spec.role', description: 'Validator or Member.' },
    { name: 'Peers', type: 'integer', jsonPath: '.status.peers', description: 'Connected peers.' },
  ],
};
