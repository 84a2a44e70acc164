import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { Gauge, type Registry } from 'prom-client';
import { nextFork } from '../../../domain/consensus/forks.ts';

export function transitionMetrics(registry: Registry, consortiums: () => readonly Consortium[]): void {
  const perConsortium = (name: string, help: string, read: (status: Consortium['status']) => number | undefined) =>
    new Gauge({
      name,
      help,
      labelNames: ['consortium'],
      registers: [registry],
      collect() {
        this.reset();
        for (const { metadata, status } of consortiums()) {
          const value = read(status);
          if (value !== undefined) this.set({ consortium: metadata.name }, value);
        }
      },
    });
  perConsortium(
    'quorum_transition_missing_nodes',
    'Number of nodes and organizations that lack any accepted transition, or still have a removed one',
    (status) => status?.transitions && status.chainConfiguration?.missing.length,
  );
  perConsortium(
    'quorum_transition_next_block',
    'Block number of the next declared transition. Absent if there is no upcoming transition',
    (status) => nextFork(status?.transitions)?.block,
  );
  perConsortium(
    'quorum_transition_next_missing_nodes',
    'Number of nodes and organizations that lack the next transition. Absent if there is no upcoming transition',
    (status) => status?.chainConfiguration?.missingNext?.length,
  );
}
