import type { ChecklistReportContent } from '@quorum-operator/common/api/checklist-report.ts';
import { resultOf } from '@quorum-operator/common/api/checklist-results.ts';
import { Registry } from 'prom-client';
import { describe, expect, it } from 'vitest';
import { NOW, passingObservations } from '../../../test/checklist/testing.ts';
import { evaluate } from './evaluate.ts';
import { causeEventsOf, eventsOf } from './events.ts';
import { checklistMetrics } from './metrics.ts';
import type { NodeObservation, Observations, PodObservation } from './observations.ts';
import { hasSameVerdicts, reportOf, statusOf, storable, verdictChanges, withPending } from './report.ts';
import type { PodReadings } from './silence.ts';
import { withChecklist } from './status.ts';

type Fault = (pod: PodReadings) => PodReadings;

const error = { at: NOW, error: 'connect ECONNREFUSED' };
const at = <T>(value: T) => ({ at: NOW, value });
const valueIn = <T>(reading: { value: T } | { error: string } | undefined) => (reading as { value: T }).value;
const stopped = ({ pod }: PodReadings, change: Partial<PodObservation> = {}) =>
  at({
    ...valueIn(pod),
    ready: false,
    containers: valueIn(pod).containers.map(({ name, image }) => ({ name, image, running: false })),
    ...change,
  });
const NOTHING = { evidence: undefined, status: undefined, metrics: undefined, egress: undefined };

const FAULTS = {
  'has no pod': () => ({ ...NOTHING, ingressProbe: undefined, volumes: undefined, pod: { ...error } }),
  'is not scheduled': (of) => ({
    ...NOTHING,
    ingressProbe: undefined,
    pod: stopped(of, { kubeNode: undefined, address: undefined }),
  }),
  'has not started': (of) => ({ ...NOTHING, ingressProbe: undefined, pod: stopped(of) }),
  'has a silent sidecar': () => ({ evidence: error, status: error, metrics: error, egress: error }),
  'has a crashed program': ({ evidence, status, metrics }) => {
    const { processes, listeners = [], ...rest } = valueIn(evidence);
    const unreachable = { outcome: 'unreachable', error: 'ECONNREFUSED' } as const;
    return {
      evidence: at({
        ...rest,
        processes: processes.slice(1),
        missing: [processes[0]!.container],
        listeners: listeners.map((one) =>
          ['P2P', 'Q2T'].includes(one.name) ? { ...one, withoutCertificate: unreachable } : one,
        ),
      }),
      status: at({ time: '', reachable: false, signer: (valueIn<object>(status) as { signer?: never }).signer }),
      metrics: metrics && at(new Map([...valueIn(metrics)].filter(([name]) => !name.startsWith('quorum_node')))),
    };
  },
} satisfies Record<string, Fault>;

function withNode(name: string, fault: Fault, observed = passingObservations()): Observations {
  const change = <T extends { name: string }>(one: T): T =>
    one.name === name ? { ...one, ...fault(one as PodReadings) } : one;
  return {
    ...observed,
    nodes: observed.nodes.map(change),
    tesseras: observed.tesseras.map((tessera) => ({ ...tessera, pods: tessera.pods.map(change) })),
    signers: observed.signers.map((signer) => ({ ...signer, gateways: signer.gateways.map(change) })),
  };
}

function withNewMember(fault: Fault, observed = passingObservations(), name = 'new'): Observations {
  const member: NodeObservation = { ...structuredClone(observed.nodes[1]!), name };
  return withNode(name, fault, { ...observed, nodes: [...observed.nodes, member] });
}

function check(observed: Observations, before?: ChecklistReportContent) {
  const rows = withPending(evaluate(observed), before, observed.now);
  const report = reportOf(rows, observed.now, before);
  const events = [...causeEventsOf(before, report), ...eventsOf(verdictChanges(before, report))];
  return {
    rows,
    report,
    events: events.map(({ scope, note }) => `${note.type} ${note.reason} ${scope?.name ?? 'demo'}`),
    violated: rows.filter(({ verdict }) => resultOf(verdict) === 'Fail').map((row) => `${row.control.id} ${row.name}`),
    causes: report.causes?.map(({ object, message }) => object ?? message),
  };
}

const healthy = () => check(passingObservations()).report;
/** A previous report whose observations have expired, so that no verdict is kept. */
const expired = () => JSON.parse(JSON.stringify(healthy()).replaceAll('T12:00:00', 'T11:00:00'));

describe.each(Object.entries<Fault>(FAULTS))('a pod that %s', (_, fault) => {
  it.each([
    ['QuorumNode/demo-bravo/new', () => withNewMember(fault)],
    ['QuorumNode/demo-bravo/bravo-validator', () => withNode('bravo-validator', fault)],
    ['QuorumNode/demo-alpha/alpha-validator', () => withNode('alpha-validator', fault)],
    ['TesseraNode/demo-alpha/alpha-tessera', () => withNode('alpha-tessera-0', fault)],
  ])('reports %s as the only cause, with one event, and no violation', (object, observations) => {
    const broken = check(observations(), expired());
    const name = object.split('/')[2];
    expect(broken.violated).toEqual([]);
    expect(broken.causes).toEqual([object]);
    expect(broken.report.causes![0]!.controls).toHaveLength(broken.report.summary.unknown!);
    expect(broken.events).toEqual([`Warning ControlsUnknown ${name}`]);
    expect(check(observations(), broken.report).events).toEqual([]);
    expect(check(passingObservations(), broken.report).events).toEqual([`Normal ControlsObserved ${name}`]);
  });
});

it('reports a signer without gateways, or with a silent gateway pod, as one cause', () => {
  const observed = passingObservations();
  const signer = structuredClone(observed.signers[0]!);
  signer.declared.spec.placement = 'Deployment';
  for (const gateways of [[], [{ name: 'gateway', pod: stopped(observed.nodes[0]!, { containers: [] }) }]]) {
    const { causes, violated } = check({ ...observed, signers: [{ ...signer, gateways }] });
    expect({ causes, violated }).toEqual({ causes: ['HsmSigner/demo-alpha/alpha-signer'], violated: [] });
  }
});

it('reports a failed probe once, and apart from a silent pod', () => {
  const observed = passingObservations();
  const nodes = observed.nodes.map((node) => ({ ...node, ingressProbe: error }));
  expect(check(withNewMember(FAULTS['has no pod'], { ...observed, nodes })).causes).toEqual([
    'QuorumNode/demo-bravo/new',
    'the result of the ingress probe cannot be observed',
  ]);
});

it('keeps a violation beside a silent pod, on the same pod, and after the pod responds again', () => {
  const debugged: Fault = ({ pod }) => ({ pod: at({ ...valueIn(pod), serviceAccountToken: true }) });
  const silent = FAULTS['has a silent sidecar'];
  const both = check(withNode('bravo-validator', silent, withNode('bravo-validator', debugged)));
  expect(both.violated).toEqual(['host.hardened bravo-validator']);
  expect(statusOf(both.rows).failingIds[0]).toBe('host.hardened');

  const observed = withNode('alpha-tessera-0', silent);
  const good = passingObservations().tesseras[0]!.pods[0]!;
  const pods = [...observed.tesseras[0]!.pods, { ...good, pod: debugged(good).pod, name: 'alpha-tessera-1' }];
  const replicas = check({ ...observed, tesseras: [{ ...observed.tesseras[0]!, pods }] });
  expect(replicas.violated).toContain('tessera.no-root alpha-tessera');

  const hidden = check(withNode('bravo-validator', FAULTS['has no pod']), expired());
  expect(check(withNode('bravo-validator', debugged), hidden.report).events).toEqual([
    'Normal ControlsObserved bravo-validator',
    'Warning ControlFailed bravo-validator',
  ]);
});

it.each(['Production', 'Development'] as const)('emits no event while a new member starts in %s', (environment) => {
  const base = passingObservations();
  base.consortium.declared.spec.environment = environment;
  const zoneless = valueIn(base.cluster.kubeNodes).map(({ name, region }) => ({ name, region }));
  const observed =
    environment === 'Production' ? base : { ...base, cluster: { ...base.cluster, kubeNodes: at(zoneless) } };
  const starting = withNewMember(
    (of) => ({ ...NOTHING, pod: stopped(of, { createdAt: NOW.toISOString() }) }),
    observed,
  );
  const first = check(starting, check(observed).report);
  expect(first.report.causes).toMatchObject([{ object: 'QuorumNode/demo-bravo/new', initial: true }]);
  expect(first.events).toEqual([]);
  expect(check(observed, first.report).events).toEqual([]);
  expect(check(withNewMember(FAULTS['has no pod'], observed), first.report).events).toEqual([
    'Warning ControlsUnknown new',
  ]);
});

it('emits no second event when the symptom of a pod changes, but rewrites the report', () => {
  const first = check(withNewMember(FAULTS['has no pod']), expired());
  const second = check(withNewMember(FAULTS['has not started']), storable(first.report));
  expect(second.events).toEqual([]);
  expect(hasSameVerdicts(first.report, second.report)).toBe(false);
});

it('merges the events of many silent pods, and bounds the stored causes', () => {
  const names = Array.from({ length: 40 }, (_, index) => `new-${index}`);
  const observed = names.reduce((all, name) => withNewMember(FAULTS['has no pod'], all, name), passingObservations());
  const { events, report, rows } = check(observed, healthy());
  expect(events).toEqual(['Warning ControlsUnknown demo']);
  expect([report, storable(report), statusOf(rows)].map(({ causes }) => causes?.length)).toEqual([40, 32, 32]);
});

it('keeps unknown controls in the failing counts, condition and metric, and adds their own', async () => {
  const { report, rows } = check(withNewMember(FAULTS['has no pod']));
  const { unknown, fail, faults } = report.summary;
  expect(unknown).toBeGreaterThan(20);
  expect([fail, faults, statusOf(rows).failing]).toEqual([unknown, 0, unknown]);
  const object = { metadata: { name: 'demo' }, status: { observedGeneration: 1 } };
  expect(withChecklist(object as never, statusOf(rows), NOW)?.conditions).toMatchObject([
    { status: 'False', reason: 'ControlsUnknown', message: expect.stringContaining('QuorumNode demo-bravo/new') },
  ]);
  const registry = new Registry();
  checklistMetrics(registry, new Map([['demo', report]]));
  const row = 'consortium="demo",control="client.tls",scope="QuorumNode/demo-bravo/new"';
  expect((await registry.metrics()).split('\n')).toEqual(
    expect.arrayContaining([
      `quorum_control_verdict{${row},verdict="Fail"} 1`,
      `quorum_control_unmet{${row},result="Unknown"} 1`,
      'quorum_checklist_controls{consortium="demo",result="Fail"} 0',
      `quorum_checklist_controls{consortium="demo",result="Unknown"} ${unknown}`,
      `quorum_checklist_hidden_controls{consortium="demo",cause="QuorumNode/demo-bravo/new"} ${unknown}`,
    ]),
  );
});
