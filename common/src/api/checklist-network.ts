/** The part of a ChecklistReport that identifies the network and lists who has access to it. */

import { z } from 'zod';
import { integer, listAtomic, MAX_ORGANIZATIONS, text } from './common.ts';

/** Limit of each list but the organizations. */
export const MAX_ENTRIES = 128;
export const MAX_TEXT = 512;
export const COMPONENTS = ['node', 'tessera', 'signer', 'database'] as const;

const list = <T extends z.ZodType>(entry: T) => listAtomic(z.array(entry).max(MAX_ENTRIES));
const texts = () => list(text(MAX_TEXT, 0));

const connection = z.object({
  component: z.enum(COMPONENTS).describe("Kind of the organization's pods. The entry applies to at least one of them."),
  direction: z.enum(['Ingress', 'Egress']).describe('Ingress if the peers connect to the pods, otherwise Egress.'),
  role: text(MAX_TEXT).describe('Short description of the peers, such as "own nodes".'),
  peers: texts().describe('Selectors or address ranges of the peers.'),
  ports: texts().describe('Destination ports, such as 8443/TCP.'),
  policies: texts().describe('NetworkPolicies that allow the connection. Empty if no policy restricts the pods.'),
  undeclared: z.boolean().describe('True if the connection goes beyond the spec.'),
});

const client = z.object({
  pods: text(MAX_TEXT).describe(
    'Namespace and labels of the client pods, or the source ranges and hosts of an exposure.',
  ),
  resources: texts().describe('QuorumNodes and HsmSigners that list the client.'),
});

const issuer = z.object({
  issuer: text(MAX_TEXT).describe('The `iss` claim of accepted tokens.'),
  audiences: texts().describe('Accepted audiences.'),
  keys: text(MAX_TEXT).describe("Source of the issuer's public keys."),
  resources: texts().describe('QuorumNodes and HsmSigners that trust the issuer.'),
});

const organization = z.object({
  name: text(63).describe('Name of the organization.'),
  namespaces: texts().describe('Namespaces of the organization. Empty if it runs in another cluster.'),
  clients: list(client).describe('Clients that the specs declare.'),
  issuers: list(issuer).describe('Token issuers that the specs declare.'),
  connections: list(connection).describe("What all NetworkPolicies allow at the organization's end of a connection."),
  unobserved: texts().describe('Resources with a missing pod or unreadable policies, whose connections may be absent.'),
  omitted: integer(0, 1_000_000).describe('Number of clients, issuers and connections left out to limit the size.'),
});

const emergency = z.object({
  namespace: text(63).describe('Namespace in which the emergency is open.'),
  by: text(MAX_TEXT, 0).describe('Who declared the emergency.'),
  reason: text(MAX_TEXT, 0).describe('The declared reason.'),
  until: text(MAX_TEXT, 0).describe('The declared end, as annotated.'),
});

export const checklistNetwork = z.object({
  chainId: integer(0, Number.MAX_SAFE_INTEGER).describe('Chain ID of the Consortium.'),
  genesisHash: text(66).optional().describe('Hash of block 0, once a node has reported it.'),
  environment: text(63).describe('Environment of the Consortium.'),
  clusterId: text(63).optional().describe('UID of namespace kube-system, which identifies the cluster.'),
  emergencies: list(emergency).describe('Emergencies that are open.'),
  organizations: listAtomic(z.array(organization).max(MAX_ORGANIZATIONS)).describe('Access to each organization.'),
});

export type ChecklistNetwork = z.output<typeof checklistNetwork>;
export type OrganizationAccess = z.output<typeof organization>;
export type ReportedConnection = z.output<typeof connection>;
