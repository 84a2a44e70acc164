import type { Consortium } from '@quorum-operator/common/api/consortium.ts';

/** Whether the genesis is an import that no node has started on. It can still be replaced, so no pod may use it. */
export function isProvisional({ spec, status }: Pick<Consortium, 'spec' | 'status'>): boolean {
  return spec.genesis?.import !== undefined && !status?.genesis?.inUse && status?.genesis?.hash === undefined;
}

/** Whether a node may start for the first time on the cached genesis.json with this SHA-256. */
export function isGenesisConfirmed(consortium: Pick<Consortium, 'spec' | 'status'>, sha256: string): boolean {
  if (!consortium.spec.genesis.import) return true;
  const { chainConfiguration, genesis } = consortium.status ?? {};
  return !isProvisional(consortium) && sha256 === (chainConfiguration ?? genesis)?.sha256;
}
