/** Manifests and edits of the model's user. The names are chosen to collide. */
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { testConsortium, testMember } from '../workload/operator-testing.ts';
import type { Network } from './network.ts';

export type Pick = <T>(choices: readonly T[]) => T;

export const INITIAL: readonly string[] = [
  'QuorumNode/v',
  'HsmSigner/s',
  'TesseraNode/t',
  'QuorumNode/m',
  'QuorumBackup/b',
];
export const COLLIDING: readonly string[] = [
  ...['HsmSigner/v', 'TesseraNode/v', 'QuorumBackup/v', 'TesseraNode/m', 'HsmSigner/t', 'QuorumNode/t'],
  ...['QuorumNode/s', 'QuorumNode/s-postgres', 'TesseraNode/m-p2p'],
];

const POLICIES = [{ deletionPolicy: 'Delete' }, { deletionPolicy: 'Retain' }];
const EXPOSURES = [{ exposure: { type: 'NodePort', address: '192.0.2.7' } }, { exposure: null }];
const POD_LABELS = [{ pod: { labels: { team: 'a' } } }, { pod: null }];

/** Merge patches of the spec, by kind. */
export const EDITS: Readonly<Record<string, readonly object[]>> = {
  Consortium: [
    { organizations: [{ name: 'alpha' }, { name: 'bravo', hosted: false, remote: { cidrs: ['192.0.2.0/24'] } }] },
    {
      transitions: [
        { block: 1_000_000, blockPeriodSeconds: 3, requestTimeoutSeconds: 10, maxRequestTimeoutSeconds: 60 },
      ],
    },
    { transitions: null },
  ],
  QuorumNode: [
    ...POLICIES,
    ...EXPOSURES,
    { logging: { verbosity: 4 } },
    { signerRef: { name: 's' } },
    { signerRef: null },
  ],
  TesseraNode: [...POLICIES, ...EXPOSURES, ...POD_LABELS],
  HsmSigner: [...POLICIES, ...POD_LABELS, { placement: 'Deployment' }, { placement: 'Sidecar' }],
  QuorumBackup: [...POD_LABELS, { restoreTest: false }],
};

export function resource(network: Network, id: string, pick: Pick): Manifest {
  const [kind, name] = id.split('/') as [string, string];
  if (kind !== 'Consortium') return testMember(network.name, kind, name, specOf(kind, name, pick));
  const consortium = testConsortium(name);
  const members = { validators: [{ organization: 'alpha', node: 'v' }], organizations: [{ name: 'alpha' }] };
  return { ...consortium, spec: { ...consortium.spec, ...members } };
}

function specOf(kind: string, name: string, pick: Pick): object {
  const deletionPolicy = pick(['Retain', 'Retain', 'Delete']);
  switch (kind) {
    case 'QuorumNode':
      if (name === 'v') return { role: 'Validator', deletionPolicy };
      return { role: 'Member', deletionPolicy, ...pick([{}, { signerRef: { name: 's' } }]) };
    case 'TesseraNode': {
      const keys = [{ name: 'main', secretRef: { name: `${name}-key`, generate: true } }];
      return { deletionPolicy, keys, database: { embedded: {} } };
    }
    case 'HsmSigner': {
      const database = { provision: {} };
      return { deletionPolicy, ...pick([{}, { database }, { database, placement: 'Deployment' }]) };
    }
    default:
      return {
        recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
        contents: ['Genesis', 'Authority'],
        destination: { volume: { claimName: 'backups' } },
      };
  }
}

export const FOREIGN_LABEL = 'example.com/foreign';

/** Builds an application's object that has the name of a child. */
export function foreignObject({ namespace }: Network, pick: Pick): Manifest {
  const selector = { matchLabels: { 'quorum-operator.io/client': 'true' } };
  const [apiVersion, kind, names, body] = pick<[string, string, string[], object]>([
    [
      'v1',
      'Service',
      ['m', 's', 't', 'm-p2p', 'v-p2p', 's-ops', 's-postgres', 'm-p2p-external', 't-p2p-external'],
      { spec: { ports: [{ port: 80 }] } },
    ],
    ['v1', 'ConfigMap', ['m-peers', 's-policies', 's-token', 's-postgres', 'members-ca'], { data: { app: '1' } }],
    ['v1', 'Secret', ['m-tls', 't-tls', 's-tls', 'm-issuers', 's-issuers'], { stringData: { app: '1' } }],
    ['v1', 'ServiceAccount', ['s-token'], {}],
    [
      'networking.k8s.io/v1',
      'NetworkPolicy',
      ['m', 's', 't', 's-token', 'default-deny'],
      { spec: { podSelector: selector } },
    ],
    ['policy/v1', 'PodDisruptionBudget', ['v', 'm', 's', 't'], { spec: { selector, maxUnavailable: 1 } }],
  ]);
  return { apiVersion, kind, metadata: { name: pick(names), namespace, labels: { [FOREIGN_LABEL]: 'true' } }, ...body };
}

/** Removes what the API server assigns, as a user does before recreating an object from `kubectl get -o json`. */
export function copyOf({ metadata, ...rest }: Manifest, keepsOwners = false): Manifest {
  const { name, namespace, labels, annotations } = metadata;
  const ownerReferences = keepsOwners ? metadata.ownerReferences : undefined;
  return { ...rest, metadata: { name, namespace, labels, annotations, ownerReferences } };
}
