import type { Cluster, OpenOptions } from '@quorum-operator/common/test/programs/cluster.ts';
import { existingCluster } from './existing.ts';
import { findCluster } from './find.ts';
import { kindObstacle, openKind } from './kind.ts';
import { localObstacle } from './local/cluster.ts';
import { openLocal } from './local/provider.ts';

/** For each provider, returns the reason why it cannot run on this host, or undefined. */
type Obstacles = Readonly<Record<'kind' | 'local', () => Promise<string | undefined>>>;

const obstaclesHere: Obstacles = { kind: kindObstacle, local: async () => localObstacle() };

export function requestedProvider(): 'kind' | 'local' | undefined {
  const requested = process.env.QUORUM_E2E_PROVIDER;
  return requested === 'kind' || requested === 'local' ? requested : undefined;
}

export async function possibleProvider(
  prefer: 'kind' | 'local',
  obstacles: Obstacles = obstaclesHere,
): Promise<{ readonly kind: 'kind' | 'local' } | { readonly why: string }> {
  return firstPossible(prefer === 'local' ? ['local', 'kind'] : ['kind', 'local'], obstacles);
}

async function firstPossible(order: readonly ('kind' | 'local')[], obstacles: Obstacles) {
  const found: string[] = [];
  for (const kind of order) {
    const obstacle = await obstacles[kind]();
    if (obstacle === undefined) return { kind };
    found.push(obstacle);
  }
  return { why: found.join('; ') };
}

/**
 * Opens the cluster of a given context or kubeconfig, else the existing one of this name, else a new one (kind with
 * Docker, or local as root on Linux). Throws a one-line error with what each provider lacks.
 */
export async function openCluster(options: OpenOptions): Promise<Cluster> {
  if (options.context !== undefined || options.kubeconfig !== undefined) return existingCluster(options);
  const running = await findCluster(options.name, options.log);
  const possible = running
    ? await firstPossible([running.kind === 'kind' ? 'kind' : 'local'], obstaclesHere)
    : await possibleProvider(options.prefer ?? 'kind');
  if ('why' in possible) {
    throw new Error(
      `cannot create a cluster: ${possible.why}. Specify the context of an existing cluster, start Docker, or run as root on Linux`,
    );
  }
  const { name, log } = options;
  return possible.kind === 'kind' ? openKind(name, log) : openLocal(name, log, options);
}
