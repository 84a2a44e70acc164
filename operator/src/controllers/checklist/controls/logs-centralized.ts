import { AGE, type Control, type Verdict } from '../control.ts';
import type { Seen } from '../observations.ts';
import type { WithPods } from '../transient.ts';
import { attestation, seenAndAttested } from './attestations.ts';
import { everyPod } from './processes.ts';
import { watchedMachine } from './sensors.ts';

const collector = {
  what: 'log collector',
  remedy:
    'Run a collector with the configuration of the chart (logging.collector) on every Kubernetes node, and set the Helm value checklist.collectors.',
};

/**
 * Checks for a log collector on every Kubernetes node that runs ledger pods. The operator may not read the log store,
 * so delivery needs an attestation.
 */
export const logsCentralized: Control = {
  id: 'logs.centralized',
  sentence: 'All activity is logged centrally.',
  enforcedBy:
    "Every container writes structured JSON to standard output. The cluster's log collector ships it, using the configuration from the chart.",
  maxAgeSeconds: AGE.look,
  verify: { QuorumNode: collected, HsmSigner: collected },
};

export function collected(subject: WithPods, seen: Seen): Verdict | undefined {
  const ready = everyPod(subject, (pod) => watchedMachine(pod, seen.cluster.collectors, collector));
  if (ready?.verdict !== 'Pass') return ready;
  const asks = 'that the logs of every program arrive in the log store';
  return seenAndAttested(ready, attestation(seen, 'logs.centralized', subject.organization, asks));
}
