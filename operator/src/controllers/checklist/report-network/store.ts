import { isDeepStrictEqual } from 'node:util';
import {
  type ChecklistNetwork,
  MAX_ENTRIES,
  MAX_TEXT,
  type OrganizationAccess,
} from '@quorum-operator/common/api/checklist-network.ts';
import { MAX_ORGANIZATIONS } from '@quorum-operator/common/api/common.ts';
import { sizeOf, truncate } from '../report-size.ts';

/** Size limit of all organizations together. Each hosted one has an equal share, so none can displace another. */
const MAX_BYTES = 400_000;
const MAX_NAMES = 16;

/** Shrinks the description to fit the schema, in the form in which the API server returns it. */
export function storableNetwork(network: ChecklistNetwork): ChecklistNetwork {
  const { organizations, emergencies, ...identity }: ChecklistNetwork = JSON.parse(JSON.stringify(network, shorten));
  const share = MAX_BYTES / organizations.filter(({ namespaces }) => namespaces.length > 0).length;
  return {
    ...identity,
    emergencies: emergencies.slice(0, MAX_ENTRIES),
    organizations: organizations.slice(0, MAX_ORGANIZATIONS).map((organization) => within(share, organization)),
  };
}

function shorten(_key: string, value: unknown): unknown {
  if (typeof value === 'string') return truncate(value, MAX_TEXT);
  if (!Array.isArray(value) || typeof value[0] !== 'string' || value.length <= MAX_NAMES) return value;
  return [...value.slice(0, MAX_NAMES), `and ${value.length - MAX_NAMES} more`];
}

function within(bytes: number, organization: OrganizationAccess, limit = MAX_ENTRIES): OrganizationAccess {
  const { clients, issuers, connections } = organization;
  const cut: OrganizationAccess = {
    ...organization,
    clients: clients.slice(0, limit),
    issuers: issuers.slice(0, limit),
    connections: connections.slice(0, limit),
    omitted: [clients, issuers, connections].reduce((sum, { length }) => sum + Math.max(0, length - limit), 0),
  };
  return limit === 0 || sizeOf(cut) <= bytes ? cut : within(bytes, organization, Math.floor(limit * 0.8));
}

/** Whether the stored description needs no update. Connections that are absent while a pod is replaced are no change. */
export function isSameNetwork(stored: ChecklistNetwork | undefined, next: ChecklistNetwork | undefined): boolean {
  if (!stored || !next) return stored === next;
  const organizations = next.organizations.map((now) => {
    const before = stored.organizations.find(({ name }) => name === now.name);
    if (!before || now.unobserved.length === 0) return now;
    const known = new Set(connectionKeys(before));
    const { connections, unobserved, omitted } = before;
    return connectionKeys(now).every((key) => known.has(key)) ? { ...now, connections, unobserved, omitted } : now;
  });
  return isDeepStrictEqual(stored, { ...next, organizations });
}

function connectionKeys({ connections }: OrganizationAccess): string[] {
  return connections.flatMap(({ component, direction, undeclared, peers, ports }) =>
    peers.flatMap((peer) => ports.map((port) => [component, direction, undeclared, peer, port].join(' '))),
  );
}
