/** The two sides of a tenancy: an HsmSigner names its host, and the host's QuorumNodes list their tenants. */
import { z } from 'zod';
import { dnsLabel, integer, listSet, MAX_ORGANIZATIONS, ORGANIZATION_NAME_LENGTH } from './common.ts';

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
