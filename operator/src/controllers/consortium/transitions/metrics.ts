import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { Gauge, type Registry } from 'prom-client';
import { isDropped } from '../../../domain/consensus/forks.ts';

export function transitionMetrics(registry: Registry, consortiums: () => readonly Consortium[]): void {
  const missing: Gauge<'consortium'> = new Gauge({
    name: 'quorum_transition_missing_nodes',
    help: 'Number of nodes and organizations whose chain configuration lacks a declared transition',
    labelNames: ['consortium'],
    registers: [registry],
    collect: () => {
      missing.reset();
      for (const { metadata, status } of consortiums()) {
        const { chainConfiguration, transitions } = status ?? {};
        if (transitions) missing.set({ consortium: metadata.name }, chainConfiguration?.missing.length ?? 0);
      }
    },
  });
  const next: Gauge<'consortium'> = new Gauge({
    name: 'quorum_transition_next_block',
    help: 'Block number of the next declared transition. Absent if there is no upcoming transition',
    labelNames: ['consortium'],
    registers: [registry],
    collect: () => {
      next.reset();
      for (const { metadata, status } of consortiums()) {
        const coming = status?.transitions?.find((record) => !record.passed && !isDropped(record));
        if (coming) next.set({ consortium: metadata.name }, coming.block);
      }
    },
  });
}
