import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { jsonLines, removeJobs, runJobs } from '@quorum-operator/tools/demo/jobs.ts';
import { BREAK_GLASS, declareEmergency, endEmergency } from './break-glass.ts';

/** A pod that tries to connect to all targets. */
export interface Prober {
  readonly name: string;
  readonly namespace: string;
  /** Labels of the pods that it imitates. It is never Ready, so no Service routes to it. */
  readonly labels?: Record<string, string>;
  /** Names of the targets that it may reach. */
  readonly allowed: readonly string[];
}

/** By prober and target: `connected`, `timeout`, an error code, or the Job's log if it printed no result. */
export type ProbeResults = Record<string, Record<string, string>>;

/** `host:port` by target name. */
type Targets = Readonly<Record<string, string>>;

/** Attempts for an allowed connection. On a busy host, NetworkPolicy verdicts can be slow. */
const ROUNDS = 3;

/** Retries only allowed connections, so a forbidden connection that succeeded once is always reported. */
export async function probeAll(
  cluster: Cluster,
  image: string,
  probers: readonly Prober[],
  targets: Targets,
): Promise<ProbeResults> {
  const outcomes = await probe(
    cluster,
    image,
    probers.map((prober) => ({ prober, targets })),
    6_000,
  );
  for (let round = 2; round <= ROUNDS; round++) {
    const missed = probers
      .map((prober) => ({ prober, targets: pick(targets, (name) => isMissed(outcomes, prober, name)) }))
      .filter((request) => Object.keys(request.targets).length > 0);
    if (missed.length === 0) break;
    const again = await probe(cluster, image, missed, 15_000);
    for (const [prober, reached] of Object.entries(again)) Object.assign(outcomes[prober]!, reached);
  }
  return outcomes;
}

const isMissed = (outcomes: ProbeResults, { name, allowed }: Prober, target: string) =>
  allowed.includes(target) && outcomes[name]?.[target] !== 'connected';

const pick = (targets: Targets, isSelected: (name: string) => boolean): Targets =>
  Object.fromEntries(Object.entries(targets).filter(([name]) => isSelected(name)));

interface ProbeRequest {
  readonly prober: Prober;
  readonly targets: Targets;
}

async function probe(
  cluster: Cluster,
  image: string,
  requests: readonly ProbeRequest[],
  timeoutMs: number,
): Promise<ProbeResults> {
  const jobs = requests.map(({ prober: { name, namespace, labels }, targets }) => ({
    name: `reach-${name}`,
    namespace,
    image,
    args: ['reach'],
    // Policy enforcement learns of a pod shortly after it starts.
    env: { TARGETS: Object.values(targets).join(), TIMEOUT_MS: `${timeoutMs}`, DELAY_MS: '3000' },
    ready: false,
    ...(labels ? { labels } : {}),
  }));
  // Admission refuses pods with the operator's labels, except in an emergency.
  const emergency = await declareEmergency(cluster, 'reach of pods with borrowed labels');
  const results = await runJobs(cluster, jobs, 240, BREAK_GLASS);
  await endEmergency(cluster, emergency);
  await removeJobs(cluster, jobs);
  return Object.fromEntries(
    results.map(({ log }, index) => {
      const { prober, targets } = requests[index]!;
      const lines = new Map(jsonLines(log).map((line) => [line.target, line]));
      const outcomeOf = (target: string) => {
        const line = lines.get(target);
        if (line === undefined) return `no answer: ${log.slice(0, 500)}`;
        return line.connected === true ? 'connected' : String(line.error);
      };
      return [
        prober.name,
        Object.fromEntries(Object.entries(targets).map(([name, target]) => [name, outcomeOf(target)])),
      ];
    }),
  );
}

export function expectedResults(probers: readonly Prober[], targets: object): ProbeResults {
  const names = Object.keys(targets);
  return Object.fromEntries(
    probers.map(({ name: prober, allowed }) => [
      prober,
      Object.fromEntries(names.map((name) => [name, allowed.includes(name) ? 'connected' : 'timeout'])),
    ]),
  );
}
