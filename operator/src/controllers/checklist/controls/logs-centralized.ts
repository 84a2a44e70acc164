import { AGE, type Control, type Verdict } from '../control.ts';
import type { Seen } from '../observations.ts';
import type { WithPods } from '../transient.ts';
import { attestation, seenAndAttested } from './attestations.ts';
import { everyPod } from './processes.ts';
import { watchedMachine } from './sensors.ts';

const collector = {
  what: 'collector of logs',
  remedy:
    'Run a collector on every machine with the configuration of this chart (logging.collector), and name its namespace and labels in the chart value checklist.collectors.',
};

/** A collector on every machine that runs ledger pods, and who says that lines arrive: the operator has no right to read the sink. */
export const logsCentralized: Control = {
  id: 'logs.centralized',
  sentence: 'All activity is logged centrally.',
  enforcedBy:
    "Structured JSON on stdout of every container, shipped by the cluster's collector with the chart's configuration.",
  maxAgeSeconds: AGE.look,
  verify: { QuorumNode: collected, HsmSigner: collected },
};

export function collected(subject: WithPods, seen: Seen): Verdict | undefined {
  const ready = everyPod(subject, (pod) => watchedMachine(pod, seen.cluster.collectors, collector));
  if (ready?.verdict !== 'Pass') return ready;
  const asks = 'that a line of each program was found again at the sink of logs';
  return seenAndAttested(ready, attestation(seen, 'logs.centralized', subject.organization, asks));
}
