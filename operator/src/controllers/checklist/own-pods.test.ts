import { describe, expect, it } from 'vitest';
import { injectFault } from '../../../test/checklist/faults-testing.ts';
import { NOW, passingObservations } from '../../../test/checklist/testing.ts';
import { CONTROLS } from './controls/index.ts';
import { evaluate } from './evaluate.ts';
import type { GatewayObservation, Observations } from './observations.ts';
import { reportOf, withPending } from './report.ts';

type Field<T> = { -readonly [K in keyof T]: T[K] };
const rowsAt = (observed: Observations, id: string, name: string) =>
  evaluate(observed).flatMap(({ control, name: of, verdict }) => (control.id === id && of === name ? [verdict] : []));
const changed = <T>(reading: unknown, change: object): T => {
  const { at, value } = structuredClone(reading) as { at: Date; value: object };
  return { at, value: { ...value, ...change } } as T;
};
const POD_CONTROLS = ['host.hardened', 'host.hids', 'client.tls', 'tessera.core-dumps', 'logs.centralized'];

/** Builds a signer with two gateway pods. `change` modifies the second. */
function withSignerPods(change: (gateway: Field<GatewayObservation>) => void = () => undefined): Observations {
  const observed = passingObservations();
  const [signer] = observed.signers;
  const gateways = ['alpha-signer-1', 'alpha-signer-2'].map((name, index) => {
    const { evidence, status, metrics, pod } = structuredClone(observed.nodes[0]!);
    const [, gateway] = (evidence as unknown as { value: { processes: unknown[] } }).value.processes;
    const replica: Field<GatewayObservation> = {
      name,
      evidence: changed(evidence, { processes: [gateway] }),
      status: status!,
      metrics: metrics!,
      pod: changed(pod, { containers: [{ name: 'door', image: 'x', running: true }] }),
    };
    if (index === 1) change(replica);
    return replica;
  });
  const declared = { ...signer!.declared, spec: { ...signer!.declared.spec, placement: 'Deployment' as const } };
  return { ...observed, signers: [{ ...signer!, declared, gateways }] };
}

describe('a signer', () => {
  it.each(POD_CONTROLS)('has a row for %s only when it has its own pods', (id) => {
    expect(rowsAt(passingObservations(), id, 'alpha-signer')).toEqual([]);
    const [verdict, ...more] = rowsAt(withSignerPods(), id, 'alpha-signer');
    expect(more).toEqual([]);
    // Log delivery needs an attestation.
    const holds = id === 'logs.centralized' ? 'Attested' : 'Pass';
    expect(verdict).toMatchObject({ verdict: holds, evidence: expect.stringContaining('alpha-signer-2') });
  });

  it.each<[string, RegExp, (gateway: Field<GatewayObservation>) => void]>([
    [
      'host.hardened',
      /unexpected/,
      (gateway) => {
        gateway.evidence = changed(gateway.evidence, { others: [{ pid: 4, uid: 0, program: 'sh' }] });
      },
    ],
    [
      'host.hids',
      /no .*sensor/,
      (gateway) => {
        gateway.pod = changed(gateway.pod, { kubeNode: 'another' });
      },
    ],
    [
      'client.tls',
      /test.*gateway/,
      (gateway) => {
        gateway.evidence = changed(gateway.evidence, { listeners: [] });
      },
    ],
    [
      'tessera.core-dumps',
      /no process.*door/,
      (gateway) => {
        gateway.evidence = changed(gateway.evidence, { missing: ['door'] });
      },
    ],
  ])('fails %s when any of its pods fails', (id, reason, change) => {
    const [verdict] = rowsAt(withSignerPods(change), id, 'alpha-signer');
    expect(verdict).toMatchObject({ verdict: 'Fail', evidence: expect.stringContaining('alpha-signer-2') });
    expect(verdict!.reason).toMatch(reason);
  });

  it.each([
    ['hsm.token-lookup', 'status.signer.hsmReady', 'false', /find.*token/],
    ['hsm.any-node', 'status.signer', 'absent', /signer status/],
    ['hsm.trust', 'evidence.door.foreignToken.status', '200', /unknown issuer/],
    ['hsm.low-s', 'evidence.door.selfTests.lowS.ok', 'false', /self-test.*failed/],
    ['hsm.concurrent-account', 'metrics', 'absent', /metrics.*every pod/],
  ])('fails %s when one of two gateways fails', (id, path, value, reason) => {
    const observed = withSignerPods((gateway) => injectFault(gateway, { path, value }));
    expect(rowsAt(observed, id, 'alpha-signer')[0]).toMatchObject({
      verdict: 'Fail',
      reason: expect.stringMatching(reason),
      evidence: expect.stringContaining('alpha-signer-2'),
    });
  });

  it("reports one gateway's failure while another is still pending", () => {
    const observed = withSignerPods((gateway) =>
      injectFault(gateway, { path: 'evidence.door.selfTests.lowS.ok', value: 'false' }),
    );
    injectFault(observed, { path: 'signers.0.gateways.0.evidence.door.selfTests', value: 'absent' });
    const [verdict] = rowsAt(observed, 'hsm.low-s', 'alpha-signer');
    expect(verdict).toMatchObject({ reason: expect.stringMatching(/self-test.*failed/) });
    expect(verdict!.pending).toBeUndefined();
  });

  it('fails the pod controls when it has no pods', () => {
    const observed = withSignerPods();
    const gone = { ...observed, signers: [{ ...observed.signers[0]!, gateways: [] }] };
    for (const id of POD_CONTROLS) expect(rowsAt(gone, id, 'alpha-signer')[0]?.verdict).toBe('Fail');
  });
});

type Change = readonly [path: string, value: string];

/** Builds a Tessera with two pods, and injects the changes into the second. */
function twoPods(...changes: readonly Change[]): Observations {
  const observed = passingObservations();
  const [tessera] = observed.tesseras;
  const [first] = tessera!.pods;
  const second = structuredClone({ ...first!, name: 'alpha-tessera-1' });
  Object.assign((second.pod as unknown as { value: object }).value, { name: 'alpha-tessera-1' });
  for (const [path, value] of changes) injectFault(second, { path, value });
  return { ...observed, tesseras: [{ ...tessera!, pods: [first!, second] }] };
}

/** Returns a control's verdicts when the second pod's observations are missing, and when they are stale. */
function unobservedVerdicts(id: string): (string | undefined)[] {
  const readings = ['pod', 'evidence', 'status', 'configuration', 'egress', 'ingressProbe'];
  const silent = twoPods(...readings.map((reading) => [reading, 'absent'] as const));
  const old = twoPods();
  for (const reading of Object.values(old.tesseras[0]!.pods[1]!))
    if (typeof reading === 'object') Object.assign(reading, { at: new Date(NOW.getTime() - 3_600_000) });
  return [silent, old].map((observed) => rowsAt(observed, id, 'alpha-tessera')[0]?.verdict);
}

/** Verdicts of the controls that read no pod of a Tessera without a vault. */
const NON_POD_CONTROLS = {
  'tessera.key-backup': 'Attested',
  'tessera.vault-isolated': 'NotApplicable',
  'tessera.allowlist-mfa': 'Attested',
};

const accepted = '{"outcome":"accepted","protocol":"TLSv1.3","notAfter":"2026-07-01T00:00:00Z","trusted":true}';
const OPEN_PORT = '+ {"address":"0.0.0.0","port":4444,"uid":1}';

describe('a Tessera with a fault in the second of two pods', () => {
  it.each<[string, string, string, RegExp]>([
    ['tessera.mtls', 'evidence.listeners.0.withoutCertificate', accepted, /P2P.*without.*certificate/],
    ['tessera.mtls', 'evidence.database.withoutCertificate.outcome', '"admitted"', /database.*without.*certificate/],
    ['tessera.segment', 'evidence.listening', OPEN_PORT, /undeclared port/],
    ['tessera.segment', 'ingressProbe.tries.0.outcome', '"open"', /reaches.*9000/],
    ['tessera.firewall', 'egress.0.outcome', '"open"', /API server/],
    ['tessera.keys', 'pod.plainKeys', '["alpha-tessera-key"]', /pod.*plain Secret/],
    ['tessera.key-rotation', 'status.publicKeys', '[]', /serve.* first\b/],
    ['tessera.no-plaintext-connection', 'evidence.database.plaintext.outcome', '"admitted"', /without TLS/],
    ['tessera.immutable-upgrades', 'pod.containers.0.image', '"tessera:latest"', /pinned/],
    ['tessera.no-root', 'evidence.processes.0.uid.real', '0', /as root/],
    ['tessera.core-dumps', 'evidence.processes.0.coreLimit.soft', '1', /RLIMIT_CORE/],
    ['tessera.logs', 'pod.kubeNode', '"another"', /no .*collector/],
    ['host.hids', 'pod.kubeNode', '"another"', /no .*sensor/],
    ['consortium.geography', 'volumes.0.regions', '["us"]', /outside.*jurisdiction/],
  ])('fails %s for %s and names the pod', (id, path, value, reason) => {
    expect(rowsAt(twoPods(), id, 'alpha-tessera')[0]?.verdict).toBe(id === 'tessera.logs' ? 'Attested' : 'Pass');
    const [verdict] = rowsAt(twoPods([path, value]), id, 'alpha-tessera');
    expect(verdict).toMatchObject({ verdict: 'Fail', evidence: expect.stringMatching(/^alpha-tessera-1\b/) });
    expect(verdict!.reason).toMatch(reason);
  });

  it('also fails the controls of its node and of the consortium', () => {
    const [isolation] = rowsAt(twoPods(['pod.kubeNode', '"machine-0"']), 'host.isolation', 'alpha-validator');
    expect(isolation).toMatchObject({ verdict: 'Fail', evidence: expect.stringContaining('(alpha-tessera-1)') });
    const [debugged] = rowsAt(twoPods(['pod.ephemeral', '["debugger"]']), 'host.no-remote-management', 'demo');
    expect(debugged).toMatchObject({ verdict: 'Fail', evidence: 'alpha-tessera-1' });
    const [unobserved] = rowsAt(twoPods(['pod', 'absent']), 'tessera.single-tenancy', 'demo');
    expect(unobserved).toMatchObject({
      verdict: 'Fail',
      evidence: expect.stringMatching(/^alpha-tessera-1: .*observed/),
    });
  });

  const ofTessera = CONTROLS.filter(
    ({ id }) =>
      id.startsWith('tessera.') && !(id in NON_POD_CONTROLS) && rowsAt(twoPods(), id, 'alpha-tessera').length > 0,
  );

  it('has rows for the Tessera controls', () => {
    expect(ofTessera.map(({ id }) => id)).toContain('tessera.mtls');
  });

  it.each(ofTessera)("fails $id when the second pod's observations are missing or stale", ({ id }) => {
    expect(unobservedVerdicts(id)).toEqual(['Fail', 'Fail']);
  });

  it.each(Object.entries(NON_POD_CONTROLS))("keeps %s at %s without the second pod's observations", (id, verdict) => {
    expect(unobservedVerdicts(id)).toEqual([verdict, verdict]);
  });
});

describe('a pod that is starting or stopping', () => {
  const ago = (seconds: number) => JSON.stringify(new Date(NOW.getTime() - seconds * 1000).toISOString());
  const failing = (observed: Observations) =>
    evaluate(observed).flatMap(({ control, verdict }) =>
      verdict.verdict === 'Fail' ? [`${control.id}${verdict.pending ? ' pending' : ''}`] : [],
    );
  const SILENT: readonly Change[] = [
    ['evidence', 'absent'],
    ['status', 'absent'],
    ['ingressProbe', 'absent'],
    ['pod.kubeNode', 'absent'],
  ];

  it.each<[string, Change[]]>([
    ['is new', [['pod.createdAt', ago(60)]]],
    [
      'has just become Ready',
      [
        ['pod.createdAt', ago(60)],
        ['pod.readyAt', ago(5)],
      ],
    ],
    [
      'is terminating',
      [
        ['pod.createdAt', ago(9_000)],
        ['pod.endsAt', ago(-30)],
      ],
    ],
  ])('changes no verdict next to a healthy pod while it %s', (_, times) => {
    expect(failing(twoPods(...SILENT, ...times))).toEqual([]);
  });

  it.each<[string, Change[]]>([
    ['takes too long to become Ready', [['pod.createdAt', ago(400)]]],
    [
      'has been Ready for a while',
      [
        ['pod.createdAt', ago(60)],
        ['pod.readyAt', ago(30)],
      ],
    ],
    [
      'is stuck terminating',
      [
        ['pod.createdAt', ago(9_000)],
        ['pod.endsAt', ago(400)],
      ],
    ],
  ])('fails for missing observations when it %s', (_, times) => {
    expect(rowsAt(twoPods(...SILENT, ...times), 'tessera.core-dumps', 'alpha-tessera')[0]?.verdict).toBe('Fail');
  });

  it('keeps the previous verdict until it expires when it is the only pod', () => {
    const restart = (seconds: number): Observations => {
      const observed = twoPods(
        ['evidence.missing', '["tessera"]'],
        ['pod.kubeNode', 'absent'],
        ['pod.createdAt', ago(60)],
      );
      const [tessera] = observed.tesseras;
      const now = new Date(NOW.getTime() + seconds * 1000);
      return { ...observed, now, tesseras: [{ ...tessera!, pods: [tessera!.pods[1]!] }] };
    };
    const before = reportOf(evaluate(passingObservations()), NOW);
    const verdictAt = (seconds: number, id: string, of: string) =>
      withPending(evaluate(restart(seconds)), before, restart(seconds).now).find(
        ({ control, name }) => control.id === id && name === of,
      )?.verdict.verdict;
    for (const [id, of] of [
      ['tessera.core-dumps', 'alpha-tessera'],
      ['host.isolation', 'alpha-validator'],
    ] as const) {
      expect(verdictAt(20, id, of), id).toBe('Pass');
      expect(verdictAt(70, id, of), id).toBe('Fail');
    }
  });

  it('does not count as a missing gateway of a signer', () => {
    const restarting = withSignerPods((gateway) => {
      gateway.pod = changed(gateway.pod, { createdAt: JSON.parse(ago(30)) as string });
      delete gateway.status;
      delete gateway.metrics;
    });
    expect(rowsAt(restarting, 'hsm.any-node', 'alpha-signer')[0]).toMatchObject({
      verdict: 'Pass',
      reason: expect.stringContaining('restarting'),
    });
    for (const id of ['hsm.concurrent-account', 'hsm.token-lookup', 'hsm.trust', 'logs.backup'])
      expect(rowsAt(restarting, id, 'alpha-signer')[0]?.verdict, id).toBe('Pass');
  });
});
