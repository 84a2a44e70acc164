import type { Consortium } from '@quorum-operator/common/api/consortium.ts';

/** The genesis is imported and no node has started on it, so it can still be replaced. No pod may depend on it yet. */
export function isProvisional({ spec, status }: Pick<Consortium, 'spec' | 'status'>): boolean {
  return spec.genesis?.import !== undefined && !status?.genesis?.inUse && status?.genesis?.hash === undefined;
}

/** Whether a node may start for the first time on the genesis.json with this SHA-256, which it has read from a cache. */
export function confirms(consortium: Pick<Consortium, 'spec' | 'status'>, sha256: string): boolean {
  if (!consortium.spec.genesis.import) return true;
  const { chainConfiguration, genesis } = consortium.status ?? {};
  return !isProvisional(consortium) && sha256 === (chainConfiguration ?? genesis)?.sha256;
}
