import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { declaredTenants } from '../../domain/directory/tenants.ts';
import { certificatesOf } from '../../domain/pki/inspect.ts';
import { type Finding, reasons } from '../../domain/reasons/consortium.ts';
import { stalled, waiting } from '../../runtime/finding.ts';
import { foreignCopies, type GenesisResolution, type KnownGenesis, resolveGenesis } from './genesis-source.ts';
import { validatorName } from './genesis-validators.ts';
import {
  hostedValidators,
  identityOf,
  isPeerBlocked,
  type Observation,
  type ObservedNode,
  tenantOrganizations,
  withoutDeclaredTenants,
} from './observation.ts';
import { type ForkPlan, planForks } from './transitions/plan.ts';

export type Step =
  | { readonly kind: 'authority'; readonly organization: string; readonly namespace: string }
  | { readonly kind: 'nodeKey'; readonly node: ObservedNode }
  | { readonly kind: 'peerService'; readonly node: ObservedNode }
  | { readonly kind: 'genesis'; readonly organization: string; readonly namespace: string }
  /** Deletes the stored copy of an imported genesis that was corrected. */
  | { readonly kind: 'discardGenesis'; readonly namespace: string };

export interface Decision {
  /** Problems that count in the Consortium's conditions, most important first. Those of declared tenants do not. */
  readonly findings: readonly Finding[];
  readonly tenantFindings: readonly OrganizationFinding[];
  readonly genesis: GenesisResolution;
  /** Chain configuration for the nodes. Undefined while the genesis is unknown. */
  readonly forks?: ForkPlan | undefined;
  /** Whether a stalled finding concerns more than one tenant. */
  readonly halted: boolean;
  /** Objects to create before deciding again. Empty while halted, because a key created by mistake is permanent. */
  readonly steps: readonly Step[];
}

/** A finding with `organization` concerns only that organization's namespace or CA. */
type OrganizationFinding = Finding & { readonly organization?: string };

export type Policy = (observation: Observation, genesis: GenesisResolution) => readonly OrganizationFinding[];

export const namespacesOwned: Policy = ({ claims, tesseraClaims = [] }) =>
  [...claims, ...tesseraClaims].flatMap(({ finding, organization }) =>
    finding ? { ...finding, organization: organization.name } : [],
  );

export const discoverySupported: Policy = ({ consortium }) =>
  consortium.spec.discovery === 'Enabled'
    ? [
        stalled(
          'nodes',
          reasons.DiscoveryUnsupported,
          'This operator version does not support spec.discovery: Enabled. Nodes use static peer lists. The field is immutable, so delete this Consortium and recreate it with discovery: Static. No keys have been generated for it.',
        ),
      ]
    : [];

export const casUsable: Policy = ({ organizations }) =>
  organizations.flatMap(({ name, namespace, ca }) =>
    ca.kind === 'invalid'
      ? {
          organization: name,
          ...stalled(
            'certificates',
            reasons.AuthorityInvalid,
            `Secret ${namespace}/organization-ca is invalid: ${ca.message.replace(/\.$/, '')}. Restore it from your backup.`,
          ),
        }
      : [],
  );

export const casNotLost: Policy = ({ consortium, organizations }) =>
  organizations.flatMap(({ name, namespace, ca, managed }) => {
    if (ca.kind !== 'absent' || managed) return [];
    const known = consortium.status?.organizations?.find((organization) => organization.name === name)?.caNotAfter;
    if (known === undefined) return [];
    return {
      organization: name,
      ...stalled(
        'certificates',
        reasons.KeyLost,
        `Secret ${namespace}/organization-ca, the CA of organization ${name}, is missing. The operator does not generate a replacement, because other members trust the existing CA. Restore the Secret with keys tls.crt and tls.key from your backup (docs/runbooks/KeyLost.md).`,
      ),
    };
  });

export const issuersReady: Policy = ({ organizations }) =>
  organizations.flatMap(({ name, managed }) =>
    managed?.problem === undefined
      ? []
      : {
          organization: name,
          ...waiting('certificates', reasons.IssuerNotReady, `Organization ${name}: ${managed.problem}`),
        },
  );

const tenantCasNotShared: Policy = ({ organizations }) =>
  organizations.flatMap(({ name, namespace, managed }) =>
    managed?.sharedWith === undefined
      ? []
      : {
          organization: name,
          ...stalled(
            'certificates',
            reasons.AuthorityShared,
            `A Secret in namespace ${namespace} has the CA of organization ${managed.sharedWith}, so the CA of ${name} is not published. Give its Issuer a separate CA, and delete the Secrets with the shared one. If the Issuer had access to that CA, replace the CA of ${managed.sharedWith} too.`,
          ),
        },
  );

/**
 * Requires a separate CA per organization, because Tessera and the database accept any certificate from the
 * organization's CA. A ClusterIssuer serves anyone who can create a Certificate in the cluster.
 */
export const casNotShared: Policy = (observation) => {
  const shared = sharedCaProblem(observation);
  return shared === undefined || mayBeTrusted(observation)
    ? []
    : [
        stalled(
          'certificates',
          reasons.AuthorityShared,
          `${shared} Any certificate from this CA grants access to Tessera in all of these organizations. Create an Issuer with a separate CA in each organization's namespace and set issuerRef.kind: Issuer, or remove spec.issuerRef.`,
        ),
      ];
};

export function sharedCaProblem({ consortium, organizations }: Observation): string | undefined {
  const { spec } = consortium;
  if (spec.issuerRef?.kind === 'ClusterIssuer')
    return `spec.issuerRef names ClusterIssuer ${spec.issuerRef.name}, so all organizations share one CA.`;
  const owners = new Map<string, string>();
  for (const { name, managed } of organizations) {
    for (const pem of certificatesOf(managed?.bundle ?? '')) {
      const other = owners.get(pem);
      if (other !== undefined && other !== name)
        return `The issuers of organizations ${other} and ${name} use the same CA.`;
      owners.set(pem, name);
    }
  }
  return undefined;
}

export function mayBeTrusted(observation: Observation): boolean {
  return observation.consortium.spec.environment === 'Development' || sharedCaProblem(observation) === undefined;
}

export const keysValid: Policy = (observation) =>
  hostedValidators(observation).flatMap(({ namespace, name, key }) =>
    key.kind === 'invalid'
      ? [
          stalled(
            'nodes',
            reasons.KeyInvalid,
            `Secret ${namespace}/${name}-nodekey is invalid: ${key.message.replace(/\.$/, '')}. Correct the Secret or restore it from your backup.`,
          ),
        ]
      : [],
  );

/**
 * Reports a missing key that existed before. It is never replaced, because the chain knows its address. A key existed
 * if the status records its address, the node has a volume, or the genesis lists the validator.
 */
export const keysNotLost: Policy = (observation, genesis) =>
  hostedValidators(observation).flatMap((node) => {
    if (node.key.kind !== 'absent') return [];
    const proof = proofOfKey(observation, genesis, node);
    if (!proof) return [];
    const secret = `Secret ${node.namespace}/${node.name}-nodekey`;
    return [
      stalled(
        'nodes',
        reasons.KeyLost,
        `${secret} is missing, but ${proof}. The operator never replaces a node key. Restore the Secret with key nodekey (64 hex digits) from your backup (docs/runbooks/KeyLost.md).`,
      ),
    ];
  });

/** Requires the existing validator keys of an imported network. None is created before the genesis is recorded. */
export const importedKeysProvided: Policy = ({ consortium, nodes }) => {
  if (!consortium.spec.genesis.import || consortium.status?.genesis) return [];
  return nodes
    .filter((node) => node.declared && node.key.kind === 'absent' && !node.volume)
    .map((node) =>
      stalled(
        'nodes',
        reasons.KeyRequired,
        `Secret ${node.namespace}/${node.name}-nodekey does not exist. A validator of an imported network must keep its existing node key. Create the Secret and store that key under nodekey, as 64 hex digits (docs/runbooks/KeyRequired.md).`,
      ),
    );
};

export const keysUnchanged: Policy = (observation) =>
  hostedValidators(observation).flatMap((node) => {
    const [known, found] = [recordedAddress(observation, node), identityOf(node)?.address];
    if (known === undefined || found === undefined || known === found) return [];
    return [
      stalled(
        'nodes',
        reasons.KeyMismatch,
        `Secret ${node.namespace}/${node.name}-nodekey holds the key for address ${found}, but this validator's address is ${known}. Restore the correct Secret from your backup.`,
      ),
    ];
  });

export const genesisKnown: Policy = (_, genesis) => (genesis.kind === 'pending' ? [genesis.finding] : []);

export const addressesKnown: Policy = (observation) =>
  hostedValidators(observation).flatMap((node) =>
    identityOf(node) && node.clusterIP === undefined
      ? [
          waiting(
            'nodes',
            reasons.AddressPending,
            `Waiting for Service ${node.namespace}/${node.name}-p2p to get a cluster IP.`,
          ),
        ]
      : [],
  );

const policies: readonly Policy[] = [
  namespacesOwned,
  discoverySupported,
  casUsable,
  casNotLost,
  casNotShared,
  tenantCasNotShared,
  issuersReady,
  keysValid,
  importedKeysProvided,
  keysNotLost,
  keysUnchanged,
  genesisKnown,
  foreignCopies,
  addressesKnown,
];

export function decide(observation: Observation): Decision {
  const genesis = resolveGenesis(observation);
  const all = policies.flatMap((policy) => policy(observation, genesis));
  const [tenants, declared] = [tenantOrganizations(observation), declaredTenants(observation.consortium)];
  const findings = all.filter(({ organization = '' }) => !declared.has(organization));
  const tenantFindings = all.filter(({ organization = '' }) => tenants.has(organization));
  const stalledAt = new Set(all.filter(({ kind }) => kind === 'stalled').map(({ organization }) => organization));
  const halted = [...stalledAt].some((name) => name === undefined || !tenants.has(name));
  const organizations = observation.organizations.filter(({ name }) => !stalledAt.has(name));
  const steps = halted ? [] : nextSteps(observation, organizations, genesis);
  const forks = genesis.kind === 'known' ? planForks(observation, genesis) : undefined;
  return { findings, tenantFindings, genesis, forks, halted, steps };
}

/**
 * Whether a node needs a new key. An adopted node already has one. In an imported network only `spec.adopt`
 * distinguishes the two, so the QuorumNode must exist first.
 */
function isNew({ quorumNode }: ObservedNode, { spec }: Consortium): boolean {
  return quorumNode ? !quorumNode.spec.adopt : !spec.genesis.import;
}

/**
 * Plans keys first, and the genesis once every key is known. A step is planned only while its object is absent, so
 * repeated rounds terminate.
 */
function nextSteps(
  observation: Observation,
  organizations: Observation['organizations'],
  genesis: GenesisResolution,
): Step[] {
  const keys: Step[] = [
    ...organizations
      .filter(({ ca, managed }) => ca.kind === 'absent' && !managed)
      .map(({ name, namespace }) => ({ kind: 'authority' as const, organization: name, namespace })),
    ...hostedValidators(observation)
      .filter((node) => node.key.kind === 'absent' && isNew(node, observation.consortium))
      .map((node) => ({ kind: 'nodeKey' as const, node })),
    ...hostedValidators(observation)
      .filter(({ clusterIP }) => clusterIP === undefined)
      .map((node) => ({ kind: 'peerService' as const, node })),
  ];
  const tenants = tenantOrganizations(observation);
  const peerLacksKey = keys.some((step) => step.kind !== 'authority' || !tenants.has(step.organization));
  if (peerLacksKey || genesis.kind !== 'known' || isPeerBlocked(observation)) return keys;
  return [...keys, ...genesisSteps(organizations, genesis, tenants)];
}

function genesisSteps(
  organizations: Observation['organizations'],
  genesis: KnownGenesis,
  tenants: ReadonlySet<string>,
): Step[] {
  const outdated = organizations.filter((one) => genesis.provisional && (one.genesis ?? genesis.text) !== genesis.text);
  const discards = outdated.map(({ namespace }): Step => ({ kind: 'discardGenesis', namespace }));
  if (outdated.some(({ name }) => !tenants.has(name))) return discards;
  const copies = organizations
    .filter((one) => one.genesis === undefined || (one.isGenesisUnlabeled && one.genesis === genesis.text))
    .map(({ name, namespace }): Step => ({ kind: 'genesis', organization: name, namespace }));
  return [...discards, ...copies];
}

function recordedAddress({ consortium }: Observation, node: ObservedNode): string | undefined {
  return consortium.status?.validators
    ?.find((validator) => validator.organization === node.organization && validator.node === node.name)
    ?.address.toLowerCase();
}

function proofOfKey(observation: Observation, genesis: GenesisResolution, node: ObservedNode): string | undefined {
  const address = recordedAddress(observation, node);
  if (address) return `the validator already has address ${address}`;
  if (node.volume) return `the validator already has volume ${node.namespace}/data-${node.name}-0`;
  if (genesis.kind !== 'known') return undefined;
  if (genesis.namedValidators) {
    const genesisAddress = genesis.namedValidators[validatorName({ organization: node.organization, node: node.name })];
    return genesisAddress && `the genesis lists the validator as ${genesisAddress}`;
  }
  // The genesis was stored without its validator names. A status that records the genesis also records its validators.
  if (observation.consortium.status?.genesis) return undefined;
  const withoutKey = validatorsWithoutKey(observation, genesis);
  return withoutKey.length > 0
    ? `the genesis lists validators with no key in this cluster: ${withoutKey.join(', ')}`
    : undefined;
}

/** Lists genesis validators that have no key in this cluster and are not declared by address. */
function validatorsWithoutKey(observation: Observation, genesis: KnownGenesis): string[] {
  const held = new Set([
    ...observation.nodes.flatMap((node) => identityOf(node)?.address ?? []),
    ...withoutDeclaredTenants(observation).flatMap(({ keyAddresses }) => keyAddresses ?? []),
    ...observation.consortium.spec.validators.flatMap(({ address }) => address?.toLowerCase() ?? []),
  ]);
  return genesis.validators.filter((address) => !held.has(address));
}
