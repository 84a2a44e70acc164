/** A tenancy: an HsmSigner names its host, the host's QuorumNodes list their tenants, and the Consortium reports on them. */
import { z } from 'zod';
import {
  dnsLabel,
  integer,
  listAtomic,
  listMap,
  listSet,
  MAX_ORGANIZATIONS,
  ORGANIZATION_NAME_LENGTH,
  text,
} from './common.ts';

/** Defaults for each tenant at one node. */
export const TENANT_LIMITS = { requestsPerSecond: 5_000, pendingTransactions: 2_048 } as const;

export const host = z
  .strictObject({
    organization: dnsLabel(ORGANIZATION_NAME_LENGTH).describe(
      'Hosted organization whose QuorumNodes list this one in `spec.tenants`.',
    ),
  })
  .optional()
  .describe("Sends reads and signed transactions to another organization's nodes. Requires placement Deployment.");

export const tenants = z
  .strictObject({
    organizations: listSet(z.array(dnsLabel(ORGANIZATION_NAME_LENGTH)).max(MAX_ORGANIZATIONS))
      .default([])
      .describe('Organizations whose signers may read public state and send public transactions here.'),
    requestsPerSecond: integer(100, 100_000)
      .default(TENANT_LIMITS.requestsPerSecond)
      .describe('JSON-RPC calls per second for each tenant. Further calls wait.'),
    pendingTransactions: integer(16, TENANT_LIMITS.pendingTransactions)
      .default(TENANT_LIMITS.pendingTransactions)
      .describe('Most unmined transactions of one tenant. The share is smaller while others are sending.'),
  })
  .optional()
  .describe('Other organizations that this node serves. Changes apply without a restart.');

export const tenantUse = listAtomic(
  z
    .array(
      z.object({
        organization: text(ORGANIZATION_NAME_LENGTH).describe('Name of the tenant.'),
        calls: integer(0, Number.MAX_SAFE_INTEGER).describe('JSON-RPC calls of the tenant.'),
        waits: integer(0, Number.MAX_SAFE_INTEGER).describe('Times that a request waited for a limit of spec.tenants.'),
      }),
    )
    .max(MAX_ORGANIZATIONS),
)
  .optional()
  .describe("Each tenant's use of this node since its gateway started. Updated once a minute.");

export type TenantUse = NonNullable<z.output<typeof tenantUse>>[number];

/** Limits of the status, which must fit into one object even if every tenant has a problem. */
export const MAX_PROBLEM_LENGTH = 640;
export const MAX_LISTED = 16;
export const MAX_DEPARTED = 128;

/** Fields of a Consortium's `status.organizations`. */
export const tenantStatus = {
  tenant: z
    .boolean()
    .optional()
    .describe('True if the organization is declared as a tenant, or has no node. Its namespace affects no other.'),
  problem: z
    .object({
      reason: text(128).describe('Reason of the first problem, in CamelCase. Each reason has a runbook.'),
      message: text(MAX_PROBLEM_LENGTH).describe('Description of the problems.'),
    })
    .optional()
    .describe("What is wrong in a tenant's namespace."),
  peers: listAtomic(z.array(text(128)).max(MAX_LISTED))
    .optional()
    .describe('Nodes that started before the organization was declared as a tenant, and stay peers.'),
  cas: text(4096)
    .optional()
    .describe("Fingerprints of a tenant's cert-manager CAs. Another tenant that presents one of them is refused."),
};

export const departed = listMap(
  z
    .array(
      z.object({
        name: text(63).describe('Name of the organization.'),
        remains: listAtomic(z.array(text(160)).max(MAX_LISTED)).describe(
          'QuorumNodes that list it in spec.tenants, and its Namespaces, which may hold keys and data.',
        ),
      }),
    )
    .max(MAX_DEPARTED),
  'name',
)
  .optional()
  .describe('Organizations that spec.organizations does not list, and what a new one of that name would inherit.');

export type Departed = NonNullable<z.output<typeof departed>>[number];
