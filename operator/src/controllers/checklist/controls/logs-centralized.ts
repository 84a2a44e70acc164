import { type Control, MAX_AGE, type Verdict } from '../control.ts';
import type { Observations } from '../observations.ts';
import type { WithPods } from '../transient.ts';
import { attestation, observedAndAttested } from './attestations.ts';
import { everyPod } from './processes.ts';
import { verifyHostAgent } from './sensors.ts';

const collector = {
  what: 'log collector',
  remedy:
    'Run a collector with the configuration of the chart (logging.collector) on every Kubernetes node, and set the Helm value checklist.collectors.',
};

/** The operator may not read the log store, so delivery needs an attestation. */
export const logsCentralized: Control = {
  id: 'logs.centralized',
  sentence: 'All activity is logged centrally.',
  enforcedBy:
    "Every container writes structured JSON to standard output. The cluster's log collector ships it, using the configuration from the chart.",
  maxAgeSeconds: MAX_AGE.observation,
  verify: { QuorumNode: collected, HsmSigner: collected },
};

export function collected(subject: WithPods, observed: Observations): Verdict | undefined {
  const ready = everyPod(subject, (pod) => verifyHostAgent(pod, observed.cluster.collectors, collector));
  if (ready?.verdict !== 'Pass') return ready;
  const claim = 'that the logs of every program arrive in the log store';
  return observedAndAttested(ready, attestation(observed, 'logs.centralized', subject.organization, claim));
}
