import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { titleOf } from '../../manifests/identify.ts';
import type { Effect } from '../effect.ts';
import type { Settled } from '../model/network.ts';
import { type Comparison, pairsOf } from './comparison.ts';

/** Whether the network has no pods once it has settled. A refused hibernation is among the problems. */
export function hibernates({ resources, problems }: Settled, name: string): boolean {
  const title = titleOf({ kind: 'Consortium', metadata: { name } });
  const isRefused = problems.get(title)?.some(({ reason }) => reason.startsWith('Hibernation'));
  return (resources.get(title) as Consortium | undefined)?.spec.hibernate === true && !isRefused;
}

export function hibernationEffects(comparison: Comparison): Effect[] {
  return pairsOf(comparison, 'Consortium').flatMap(([, consortium]): Effect | [] => {
    const [was, is] = [comparison.before, comparison.after].map((side) => hibernates(side, consortium.metadata.name));
    const common = { section: 'restarts', resource: titleOf(consortium) } as const;
    if (was || is) comparison.unknown(`${common.resource} votes and restarts pods for an edit only once it is awake.`);
    if (was === is) return [];
    return is
      ? {
          ...common,
          severity: 'Danger',
          reason: 'Hibernated',
          message: 'Every pod stops, and with them sealing and signing. Keys and volumes remain.',
        }
      : { ...common, severity: 'Info', reason: 'Wakes', message: 'Every pod starts, and the chain continues.' };
  });
}
