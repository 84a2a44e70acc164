/**
 * A network of four organizations that is declared `Production`, as manifests: every organization with a validator and a signer on a remote HSM,
 * databases of somebody else's, everything attested that people have to attest. Alpha has a member with its transaction manager besides.
 */

import {
  CLIENT_NAMESPACE,
  CONSORTIUM,
  ORGANIZATIONS,
  organizationNamespace,
} from '@quorum-operator/tools/demo/network.ts';
import { REMOTE_HSM } from '../../fixtures/remote-hsm/module.ts';
import { labelledSpec } from './payload-database.ts';

/** Images by digest. */
export interface ProductionImages {
  readonly quorum: string;
  readonly tessera: string;
  readonly hsm: string;
  readonly driver: string;
}

/** Organizations with a second node. The signers of the others have pods of their own, so that a user finds another door there, too. */
const WITH_MEMBER: readonly string[] = ['alpha'];

/** No two nodes share a machine, nor a node and a transaction manager. */
export const APART = ORGANIZATIONS.length + WITH_MEMBER.length + 1;
/** Machines that it needs, each of two cores: two pods of signers, of which each organization without a second node has two, leave no room for a node. */
export const MACHINES = APART + ORGANIZATIONS.length - WITH_MEMBER.length;

export const TESSERA = 'alpha-tessera';
/** Signers with pods of their own. */
export const SIGNERS_APART = ORGANIZATIONS.filter((name) => !WITH_MEMBER.includes(name)).map(
  (name) => `${name}-signer`,
);

const API = 'quorum-operator.io/v1alpha1';
const SHA256 = 'c'.repeat(64);
const DAY_MS = 86_400_000;
const day = (days: number) => new Date(Date.now() + days * DAY_MS).toISOString().slice(0, 10);
const attested = (what: string) => ({
  url: `https://documents.example/${what}`,
  sha256: SHA256,
  by: 'The board of the consortium',
  date: day(-1),
  expires: day(300),
});

/** What people say, since software cannot know it. */
const ATTESTED = [
  'consortium.geography',
  'consortium.privacy',
  'host.isolation',
  'host.patched',
  'client.patched',
  'logs.alerts',
  'logs.centralized',
  'tessera.allowlist-mfa',
  'hsm.redundancy',
];
const DOCUMENTS = ['joining', 'governance', 'intellectualProperty', 'liability', 'memberships', 'activities'];

/** `region` is the label of the machines, outside of which no data may be. */
export function consortium(region: string): object {
  return {
    apiVersion: API,
    kind: 'Consortium',
    metadata: { name: CONSORTIUM },
    spec: {
      environment: 'Production',
      chainId: 83211,
      genesis: { create: { privacy: true } },
      validators: ORGANIZATIONS.map((organization) => ({ organization, node: `${organization}-validator` })),
      organizations: ORGANIZATIONS.map((name) => ({
        name,
        namespace: organizationNamespace(name),
        jurisdictions: [region],
        sla: { availability: '90' },
        privacyPolicy: `https://${name}.example/privacy`,
      })),
      documents: Object.fromEntries(DOCUMENTS.map((name) => [name, attested(name)])),
      attestations: ATTESTED.map((control) => ({ control, ...attested(control) })),
    },
  };
}

/** Half a core and a gigabyte, requested and limited: what Production asks for by itself are whole machines. */
const resources = { requests: { cpu: '500m', memory: '1Gi' }, limits: { cpu: '500m', memory: '1Gi' } };
const storage = { size: '1Gi' };

const membership = (organization: string) => ({
  consortiumRef: { name: CONSORTIUM },
  organization,
  environment: 'Production',
});

function node(organization: string, role: 'Validator' | 'Member', image: string, more: object = {}): object {
  return {
    apiVersion: API,
    kind: 'QuorumNode',
    metadata: { name: `${organization}-${role.toLowerCase()}`, namespace: organizationNamespace(organization) },
    spec: {
      ...membership(organization),
      role,
      image,
      signerRef: { name: `${organization}-signer` },
      rpc: { clients: [{ namespace: CLIENT_NAMESPACE }] },
      storage,
      resources,
      ...more,
    },
  };
}

/** Names of the Secrets with the files of the HSM's client and with its PINs. */
export const HSM_SECRETS = { tokens: 'hsm-tokens', pins: 'hsm-pins' } as const;

/** Serial numbers of an organization's two tokens. */
export type TokenSerials = Readonly<Record<'accounts' | 'service', string>>;

function signer(organization: string, image: string, serials: TokenSerials): object {
  return {
    apiVersion: API,
    kind: 'HsmSigner',
    metadata: { name: `${organization}-signer`, namespace: organizationNamespace(organization) },
    spec: {
      ...membership(organization),
      module: {
        image,
        ...REMOTE_HSM,
        config: { secretRef: { name: HSM_SECRETS.tokens } },
        environment: [{ name: 'REMOTE_HSM_TOKENS', value: '/etc/quorum/hsm-config' }],
        sessions: 4,
      },
      token: {
        label: 'accounts',
        serial: serials.accounts,
        service: { label: 'service', serial: serials.service },
        pinSecretRef: { name: HSM_SECRETS.pins },
      },
      issuers: [
        {
          issuer: `https://login.${organization}.example`,
          jwksConfigMapRef: { name: 'users-jwks', key: 'jwks.json' },
        },
      ],
      database: { postgres: { ...labelledSpec, name: organization, user: organization } },
      placement: WITH_MEMBER.includes(organization) ? 'Sidecar' : 'Deployment',
    },
  };
}

const backup = (organization: string, recipient: string) => [
  {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'backups', namespace: organizationNamespace(organization) },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  },
  {
    apiVersion: API,
    kind: 'QuorumBackup',
    metadata: { name: 'nightly', namespace: organizationNamespace(organization) },
    spec: {
      ...membership(organization),
      schedule: '0 3 * * *',
      recipients: [recipient],
      destination: { volume: { claimName: 'backups' } },
    },
  },
];

export interface Given {
  readonly images: ProductionImages;
  /** By organization. */
  readonly serials: ReadonlyMap<string, TokenSerials>;
  /** Public half of an age key that is kept elsewhere. */
  readonly recipient: string;
}

/** All that the organizations run, once their namespaces are there. */
export function workloads({ images, serials, recipient }: Given): object[] {
  return [
    {
      apiVersion: API,
      kind: 'TesseraNode',
      metadata: { name: TESSERA, namespace: organizationNamespace('alpha') },
      spec: {
        ...membership('alpha'),
        image: images.tessera,
        keys: [{ name: 'payloads', hsmSealed: { signerRef: { name: 'alpha-signer' } } }],
        database: { postgres: labelledSpec, driver: { image: images.driver } },
        // so little that there is room for it on the machine of its node, where a test sends it, whatever of the cluster's own is there
        resources: { requests: { ...resources.requests, cpu: '100m' }, limits: { memory: resources.limits.memory } },
      },
    },
    ...ORGANIZATIONS.flatMap((organization) => [
      signer(organization, images.hsm, serials.get(organization)!),
      node(organization, 'Validator', images.quorum),
      ...(WITH_MEMBER.includes(organization)
        ? [node(organization, 'Member', images.quorum, { tesseraRef: { name: TESSERA } })]
        : []),
      ...backup(organization, recipient),
    ]),
  ];
}
