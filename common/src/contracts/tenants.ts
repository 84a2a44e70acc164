/** The file next to `doorsFile` that lists the organizations which a node's gateway serves. It is reloaded on change. */
import { z } from 'zod';
import { TENANT_LIMITS } from '../api/tenancy.ts';

export const TENANTS_FILE = 'tenants.json';

/** Another organization, with the PEM bundle of its CA. The bundle is trusted for that organization's gateways only. */
export const boundCa = z.object({ organization: z.string().min(1), ca: z.string().min(1) });
export type BoundCa = z.output<typeof boundCa>;

export const tenantsFileSchema = z.object({
  // An invalid entry is left out, so that it does not keep the others from loading.
  tenants: z.array(z.unknown()).transform((all) => all.flatMap((entry) => boundCa.safeParse(entry).data ?? [])),
  limits: z
    .object({
      requestsPerSecond: z.number().positive().default(TENANT_LIMITS.requestsPerSecond),
      pendingTransactions: z.int().min(1).default(TENANT_LIMITS.pendingTransactions),
    })
    .prefault({}),
});
export type TenantsFile = z.output<typeof tenantsFileSchema>;
