import { identityOfPublicKey } from '@quorum-operator/common/ethereum/node-key.ts';
import { describe, expect, it } from 'vitest';
import { injectFault } from '../../../test/checklist/faults-testing.ts';
import { NOW, passingObservations } from '../../../test/checklist/testing.ts';
import { CONTROLS } from './controls/index.ts';
import { evaluate, type Row } from './evaluate.ts';
import type { Observations, TesseraObservation } from './observations.ts';

const rowsOf = (observed: Observations, id: string): Row[] =>
  evaluate(observed).filter(({ control }) => control.id === id);
const fails = (observed: Observations, id: string) =>
  rowsOf(observed, id).filter(({ verdict }) => verdict.verdict === 'Fail');

it('no control fails in a healthy consortium', () => {
  const failing = evaluate(passingObservations()).filter(({ verdict }) => verdict.verdict === 'Fail');
  expect(failing.map(({ control, name, verdict }) => `${control.id} ${name}: ${verdict.reason}`)).toEqual([]);
});

it('no verdict depends on a status that the operator wrote', () => {
  const observations = passingObservations();
  const status = {
    get: () => {
      throw new Error('a status was read');
    },
  };
  for (const { declared } of [
    observations.consortium,
    ...observations.nodes,
    ...observations.tesseras,
    ...observations.signers,
  ])
    Object.defineProperty(declared, 'status', status);
  expect(evaluate(observations)).toEqual(evaluate(passingObservations()));
});

it('exactly the expected controls are Attested or NotApplicable', () => {
  const verdicts = (expected: string) => [
    ...new Set(
      evaluate(passingObservations()).flatMap(({ control, verdict }) =>
        verdict.verdict === expected ? [control.id] : [],
      ),
    ),
  ];
  expect(verdicts('Attested')).toEqual([
    'consortium.documents',
    'consortium.privacy',
    'user.key-backup',
    'logs.centralized',
    'logs.alerts',
    'tessera.key-backup',
    'tessera.allowlist-mfa',
    'tessera.logs',
  ]);
  expect(verdicts('NotApplicable')).toEqual(['host.isolation', 'tessera.vault-isolated']);
});

it('every verdict has a reason and every failure has a remedy', () => {
  const nothing: Observations = { ...passingObservations(), nodes: [], tesseras: [], signers: [], cluster: {} };
  for (const { control, verdict } of [...evaluate(passingObservations()), ...evaluate(nothing)]) {
    expect(verdict.reason, control.id).not.toBe('');
    if (verdict.verdict === 'Fail') expect(verdict.remedy, control.id).toBeTruthy();
  }
});

describe('a node that is far behind', () => {
  const behind = () => {
    const observed = passingObservations();
    injectFault(observed, { path: 'nodes.0.status.blockNumber', value: '50' });
    return observed;
  };

  it('does not read the validator set from a lagging node', () => {
    const observed = behind();
    for (const index of [1, 2, 3])
      injectFault(observed, { path: `nodes.${index}.status.validators`, value: '["0x1","0x2","0x3"]' });
    expect(fails(observed, 'consortium.bft')[0]?.verdict.reason).toContain('faulty');
  });

  it('does not read the sealing statistics from a lagging node', () => {
    const observed = behind();
    for (const index of [1, 2, 3]) injectFault(observed, { path: `nodes.${index}.status.sealers`, value: '{}' });
    expect(fails(observed, 'consortium.sla')[0]?.verdict.reason).toContain('99 %');
  });
});

it('holds a validator to its service level after it has lost its entry in spec.validators', () => {
  const observed = passingObservations();
  for (const index of [0, 1, 2, 3]) injectFault(observed, { path: `nodes.${index}.status.sealers`, value: '{}' });
  const reasons = () => fails(observed, 'consortium.sla').map(({ verdict }) => verdict.reason);
  const declared = reasons();
  observed.consortium.declared.spec.validators.shift();
  expect([declared.length, reasons()]).toEqual([4, declared]);
});

it('a zonal volume has the region of the Kubernetes nodes in its zone', () => {
  const verdicts = (zone: string, region?: string) => {
    const observed = passingObservations();
    const volume = { claim: 'data-alpha-validator-0', volume: 'v', regions: [], kubeNodes: [], zones: [zone] };
    injectFault(observed, { path: 'nodes.0.volumes', value: JSON.stringify([volume]) });
    if (region) injectFault(observed, { path: 'cluster.kubeNodes.0.region', value: JSON.stringify(region) });
    return fails(observed, 'consortium.geography').map(({ verdict }) => verdict.reason);
  };
  expect(verdicts('zone-1')).toEqual([]);
  expect(verdicts('zone-1', 'us')).toContainEqual(expect.stringMatching(/outside.*jurisdiction/));
  expect(verdicts('zone-9')).toEqual([expect.stringMatching(/region.*known/)]);
});

describe('the ledger observer', () => {
  const numbers = (observed: Observations) =>
    (observed.nodes[0]!.metrics as unknown as { value: Map<string, number> }).value;

  it('fails, and is not pending, when it rejects every block of its node', () => {
    const observed = passingObservations();
    numbers(observed).delete('quorum_ledger_block');
    numbers(observed).set('quorum_ledger_refused_total{reason="hash"}', 7);
    const [row] = fails(observed, 'logs.rates');
    expect(row?.verdict.reason).toContain('rejects');
    expect(row?.verdict.pending).toBeUndefined();
    expect(row?.verdict.evidence).toContain('reason="hash"');
  });

  it('passes the accounts query when there was no transaction since it started', () => {
    const observed = passingObservations();
    numbers(observed).set('quorum_ledger_transactions_total{kind="public"}', 0);
    numbers(observed).delete('quorum_ledger_account_transactions_total{account="0x1",kind="public"}');
    expect(fails(observed, 'logs.accounts')).toEqual([]);
  });

  it("finds the observer in the signer's pods with placement Deployment", () => {
    const observed = passingObservations();
    const [signer] = observed.signers;
    const pod = { name: 'alpha-signer-7d9f', metrics: structuredClone(observed.nodes[0]!.metrics!) };
    numbers(observed).set('quorum_ledger_leader', 0);
    const placed = (placement: 'Sidecar' | 'Deployment') => {
      const declared = { ...signer!.declared, spec: { ...signer!.declared.spec, placement } };
      return { ...observed, signers: [{ ...signer!, declared, gateways: [pod] }] };
    };
    expect(fails(placed('Sidecar'), 'logs.rates').map(({ name }) => name)).toEqual(['alpha']);
    expect(fails(placed('Deployment'), 'logs.rates')).toEqual([]);
  });
});

/** These controls observe nothing without a vault. */
const NOT_OBSERVED = new Set(['tessera.vault-isolated', 'tessera.allowlist-mfa']);
const OBSERVING = CONTROLS.filter(({ maxAgeSeconds }) => maxAgeSeconds > 0).map(({ id }) => id);

it('the list of controls with an age limit is not empty', () => expect(OBSERVING).toContain('host.hardened'));

describe('stale observations', () => {
  function aged(seconds: number): Observations {
    const older = (value: unknown): unknown => {
      if (value instanceof Date || value instanceof Map || typeof value !== 'object' || value === null) return value;
      if (Array.isArray(value)) return value.map(older);
      const { at } = value as { at?: unknown };
      const fields = Object.entries(value).map(([name, child]) => [name, older(child)]);
      return {
        ...Object.fromEntries(fields),
        ...(at instanceof Date ? { at: new Date(at.getTime() - seconds * 1000) } : {}),
      };
    };
    return { ...(older(passingObservations()) as Observations), now: NOW };
  }

  it.each(OBSERVING)('%s never passes', (id) => {
    const rows = rowsOf(aged(3_600), id);
    expect(rows.filter(({ verdict }) => verdict.verdict === 'Pass')).toEqual([]);
    expect(rows.some(({ verdict }) => verdict.verdict === 'Fail') || NOT_OBSERVED.has(id)).toBe(true);
  });

  it('observations up to one minute old still count', () => {
    expect(evaluate(aged(59)).filter(({ verdict }) => verdict.verdict === 'Fail')).toEqual([]);
  });
});

describe('missing observations', () => {
  const blind = (): Observations => {
    const bare = <T extends object>(object: T): T =>
      Object.fromEntries(Object.entries(object).filter(([, value]) => !(value?.at instanceof Date))) as T;
    const observed = passingObservations();
    return {
      ...observed,
      organizations: observed.organizations.map(bare),
      nodes: observed.nodes.map(bare),
      tesseras: observed.tesseras.map((tessera) => ({ ...bare(tessera), pods: tessera.pods.map(bare) })),
      signers: observed.signers.map((signer) => ({ ...bare(signer), gateways: signer.gateways.map(bare) })),
      cluster: {},
    };
  };

  it.each(OBSERVING)('%s does not pass', (id) => {
    const rows = rowsOf(blind(), id);
    expect(rows).not.toEqual([]);
    expect(rows.filter(({ verdict }) => verdict.verdict === 'Pass')).toEqual([]);
  });
});

it("tessera.vault-isolated passes only when every pod's probe of the vault was blocked", () => {
  const observations = structuredClone(passingObservations());
  const [tessera] = observations.tesseras;
  const vault = { hashicorp: { url: 'https://10.9.9.9:8200', secretEngine: 'e', secretName: 's' } };
  Object.assign(tessera!.declared.spec, { keys: [{ name: 'k', vault }] });
  expect(fails(observations, 'tessera.vault-isolated')[0]?.verdict.reason).toMatch(/probe.*vault/);
  const tried = (outcome: string) => ({
    path: 'tesseras.0.pods.0.ingressProbe.tries',
    value: `+ ${JSON.stringify({ what: 'vault', target: '10.9.9.9', port: 8200, outcome })}`,
  });
  injectFault(observations, tried('filtered'));
  expect(rowsOf(observations, 'tessera.vault-isolated')[0]?.verdict.verdict).toBe('Pass');
  const [{ pods }] = observations.tesseras as unknown as [{ pods: object[] }];
  pods.push({ ...pods[0], name: 'second', ingressProbe: undefined });
  expect(fails(observations, 'tessera.vault-isolated')[0]?.verdict.evidence).toContain('second');
  pods.pop();
  injectFault(observations, tried('open'));
  expect(fails(observations, 'tessera.vault-isolated')[0]?.verdict.reason).toContain('8200');
});

it('tessera.single-tenancy fails when two organizations share a token or a vault path', () => {
  const observations = structuredClone(passingObservations());
  const other = { ...observations.signers[0]!, organization: 'bravo' };
  expect(
    fails({ ...observations, signers: [...observations.signers, other] }, 'tessera.single-tenancy')[0]?.verdict.reason,
  ).toContain('share token');
  // A separate account token is not enough while the service token is shared.
  const running = { ...observations, signers: [...observations.signers, structuredClone(other)] };
  injectFault(running, { path: 'signers.1.gateways.*.status.signer.accounts', value: '[]' });
  injectFault(running, { path: 'signers.1.gateways.*.evidence.door.token.serial', value: '"own"' });
  expect(fails(running, 'tessera.single-tenancy')[0]?.verdict.reason).toContain('token 4567');
  injectFault(running, { path: 'signers.1.gateways.*.evidence.door.serviceToken', value: 'absent' });
  injectFault(running, { path: 'signers.1.declared.spec.database.postgres.host', value: '"other.example"' });
  expect(fails(running, 'tessera.single-tenancy')).toEqual([]);
  injectFault(running, { path: 'signers.1.gateways.*.evidence.door.token', value: 'absent' });
  expect(fails(running, 'tessera.single-tenancy')[0]?.verdict.reason).toMatch(/report.*token/);
  const vault = { hashicorp: { url: 'https://vault.example', secretEngine: 'e', secretName: 's' } };
  const tessera = observations.tesseras[0]!;
  Object.assign(tessera.declared.spec, { keys: [{ name: 'k', vault }] });
  const tesseras = [tessera, { ...tessera, organization: 'bravo' }];
  expect(fails({ ...observations, tesseras }, 'tessera.single-tenancy')[0]?.verdict.reason).toContain('share vault');
});

describe("Tessera's vault credentials", () => {
  /** Builds two organizations with separate vault paths and these credential fingerprints. */
  const shared = (...fingerprints: readonly string[]) => {
    const observations = structuredClone(passingObservations());
    const tesseras = fingerprints.map((fingerprint, at): TesseraObservation => {
      const organization = ['alpha', 'bravo'][at]!;
      const tessera = structuredClone(observations.tesseras[0]!);
      const vault = { hashicorp: { url: 'https://vault.example', secretEngine: organization, secretName: 's' } };
      Object.assign(tessera.declared.spec, { keys: [{ name: 'k', vault }] });
      const what = `roleId of Secret demo-${organization}/login`;
      return {
        ...tessera,
        organization,
        keys: { at: NOW, value: [] },
        credentials: { at: NOW, value: [{ what, fingerprint }] },
      };
    });
    return { ...observations, tesseras };
  };

  it('must not be shared, and are reported by Secret name and not by fingerprint', () => {
    expect(fails(shared('one', 'other'), 'tessera.single-tenancy')).toEqual([]);
    const [row] = fails(shared('one', 'one'), 'tessera.single-tenancy');
    expect(row?.verdict.reason).toMatch(/roleId.*demo-alpha\/login.*roleId.*demo-bravo\/login/);
    expect(JSON.stringify(evaluate(shared('one', 'other')))).not.toContain('"one"');
  });

  it('fail the control when they were not observed', () => {
    const { tesseras, ...observations } = shared('one', 'other');
    const unobserved = tesseras.map(({ credentials: _, ...tessera }) => tessera);
    expect(fails({ ...observations, tesseras: unobserved }, 'tessera.single-tenancy')[0]?.verdict.reason).toContain(
      'credentials',
    );
  });
});

it('each document has a row with the expiry date of its attestation', () => {
  const rows = rowsOf(passingObservations(), 'consortium.documents');
  expect(rows.map(({ kind, name }) => `${kind} ${name}`)).toContain('Document liability');
  expect(rows).toHaveLength(6);
  expect(rows[0]!.verdict).toMatchObject({
    verdict: 'Attested',
    reason: expect.stringContaining('2027-01-01'),
    evidence: expect.stringContaining('https://docs.example/x'),
  });
});

describe("a signer's database", () => {
  const withDatabase = (region: string) => {
    const observations = structuredClone(passingObservations());
    const [signer] = observations.signers;
    const database = structuredClone(observations.tesseras[0]!.database!) as unknown as {
      value: { pod: object; volumes: object[] }[];
    };
    const [{ pod, volumes }] = database.value as [{ pod: object; volumes: object[] }];
    Object.assign(signer!.declared.spec, { database: { provision: {} } });
    Object.assign(signer!, {
      databasePod: { at: NOW, value: pod },
      databaseVolumes: { at: NOW, value: volumes.map((volume) => ({ ...volume, regions: [region] })) },
    });
    return observations;
  };
  const ofSigner = (observations: Observations) =>
    rowsOf(observations, 'consortium.geography').filter(({ kind }) => kind === 'HsmSigner');

  it("must be in the organization's jurisdiction", () => {
    expect(ofSigner(withDatabase('eu')).map(({ verdict }) => verdict.verdict)).toEqual(['Pass']);
    expect(ofSigner(withDatabase('us'))[0]?.verdict.reason).toMatch(/outside.*jurisdiction/);
  });

  it('needs an attestation when it is external', () => {
    const observations = structuredClone(passingObservations());
    Object.assign(observations.signers[0]!.declared.spec, { database: { postgres: { host: 'db.example' } } });
    expect(ofSigner(observations)[0]?.verdict.reason).toMatch(/no attestation.*db\.example.*user data/);
  });
});

it('consortium.members-known does not apply to an organization in another cluster', () => {
  const observations = passingObservations();
  const [first, ...others] = observations.organizations;
  const remote = { ...first!, declared: { ...first!.declared, hosted: false } };
  const rows = rowsOf({ ...observations, organizations: [remote, ...others] }, 'consortium.members-known');
  expect(rows.map(({ verdict }) => verdict.verdict)).toEqual(['NotApplicable', 'Pass', 'Pass', 'Pass']);
});

it("consortium.members-known fails when an organization's nodes connect only to each other", () => {
  const observations = structuredClone(passingObservations());
  const ids = observations.nodes.slice(0, 2).map(({ status }) => status && 'value' in status && status.value.enodeId);
  injectFault(observations, {
    path: 'nodes.1.organization',
    value: JSON.stringify(observations.nodes[0]!.organization),
  });
  for (const at of [0, 1])
    injectFault(observations, { path: `nodes.${at}.status.peerIds`, value: JSON.stringify([ids[1 - at]]) });
  const reason = expect.stringContaining('no other');
  expect(fails(observations, 'consortium.members-known')).toMatchObject([{ verdict: { reason } }]);
});

describe('a peer that is not a node of this cluster', () => {
  const peer = identityOfPublicKey('ab'.repeat(64));
  const reasons = (...changes: readonly [string, string][]) => {
    const observations = structuredClone(passingObservations());
    for (const [path, value] of [['nodes.0.status.peerIds', `+ "${peer.publicKey}"`] as const, ...changes])
      injectFault(observations, { path, value });
    return ['consortium.members-known', 'client.discovery'].map((id) => fails(observations, id)[0]?.verdict);
  };

  it('fails as a non-member', () => {
    expect(reasons()).toMatchObject(Array(2).fill({ reason: expect.stringMatching(/peer.*member/) }));
  });

  it('counts a peer as a member if it is a declared remote enode or a validator', () => {
    const remote = { enodes: [`enode://${peer.publicKey}@198.51.100.1:30303`], tesseraUrls: [], cidrs: [] };
    expect(reasons(['consortium.declared.spec.organizations.3.remote', JSON.stringify(remote)])).toEqual([
      undefined,
      undefined,
    ]);
    expect(reasons(['nodes.1.status.validators', `+ "${peer.address}"`])).toEqual([undefined, undefined]);
  });

  it('leaves the verdict pending while a starting node has not reported its key', () => {
    expect(reasons(['nodes.3.status.enodeId', 'absent'])).toMatchObject(Array(2).fill({ pending: true }));
  });

  it('leaves the verdict pending while the pod of a deleted node is still running', () => {
    expect(reasons(['leaving', '["delta-validator-0"]'])).toMatchObject(Array(2).fill({ pending: true }));
  });
});

it('matches a Tessera in a separate namespace to the node that refers to it', () => {
  const observations = structuredClone(passingObservations());
  const namespace = 'demo-alpha-tessera';
  const tesseras = observations.tesseras.map((tessera) => ({ ...tessera, namespace }));
  Object.assign(observations.nodes[0]!.declared.spec.tesseraRef!, { namespace });
  expect(rowsOf({ ...observations, tesseras }, 'host.isolation')[0]?.verdict.verdict).toBe('Pass');
  injectFault(observations, { path: 'nodes.0.metrics quorum_node_tessera_up', value: '0' });
  expect(fails({ ...observations, tesseras }, 'tessera.mtls')[0]?.verdict.reason).toMatch(/no node.*Q2T/);
});

it('accepts a new key that is not served yet, but fails for an older key that is not served', () => {
  const reasons = (createdAt: string) => {
    const observations = structuredClone(passingObservations());
    const next = { name: 'first-g2', publicKey: 'NEXT', createdAt };
    injectFault(observations, { path: 'tesseras.0.keys', value: `+ ${JSON.stringify(next)}` });
    return fails(observations, 'tessera.key-rotation').map(({ verdict }) => verdict.reason);
  };
  expect(reasons('2099-01-01T00:00:00Z')).toEqual([]);
  expect(reasons('2020-01-01T00:00:00Z')).toEqual([expect.stringMatching(/serve.* first-g2/)]);
});

it('vault keys need an attestation of their age, and their order in the spec decides which is newer', () => {
  const observations = structuredClone(passingObservations());
  injectFault(observations, {
    path: 'tesseras.0.keys',
    value: '[{"name":"next","publicKey":"NEXT"},{"name":"first","publicKey":"PUBLIC"}]',
  });
  const { attestations = [] } = observations.consortium.declared.spec;
  attestations.push({ ...attestations[0]!, control: 'tessera.key-rotation' });
  expect(rowsOf(observations, 'tessera.key-rotation')[0]?.verdict).toMatchObject({
    verdict: 'Attested',
    reason: expect.stringMatching(/key first.*vault/),
  });
  injectFault(observations, { path: 'tesseras.0.pods.0.status.publicKeys', value: '["NEXT"]' });
  expect(fails(observations, 'tessera.key-rotation')[0]?.verdict.reason).toMatch(/serve.* first\b/);
});

it("the remedy for an old key depends on the key's source", () => {
  const remedies = (change: object) => {
    const observations = structuredClone(passingObservations());
    Object.assign(observations.tesseras[0]!.declared.spec.keys[0]!, change);
    injectFault(observations, { path: 'tesseras.0.keys.0.createdAt', value: '"2024-01-01T00:00:00Z"' });
    return fails(observations, 'tessera.key-rotation').map(({ verdict }) => verdict.remedy);
  };
  expect(remedies({})).toEqual([
    expect.stringContaining('kubectl quorum rotate tessera-key alpha-tessera -n demo-alpha'),
  ]);
  expect(remedies({ hsmSealed: undefined, secretRef: { name: 'own' } })).toEqual([
    expect.stringMatching(/Secret.*spec\.keys.* first\b/),
  ]);
});

it('accepts an attestation for an external database', () => {
  const observations = structuredClone(passingObservations());
  injectFault(observations, { path: 'tesseras.0.declared.spec.database', value: '{"postgres":{"host":"db.example"}}' });
  const { attestations = [] } = observations.consortium.declared.spec;
  for (const id of ['consortium.geography', 'host.isolation']) {
    attestations.push({ ...attestations[0]!, control: id });
    expect(fails(observations, id)).toEqual([]);
    const attestationVerdict = rowsOf(observations, id).filter(({ verdict }) => verdict.verdict === 'Attested');
    expect(attestationVerdict).toHaveLength(1);
    // The evidence includes the observed part as well.
    expect(attestationVerdict[0]!.verdict.evidence).toMatch(/machine-5.*Auditor on/);
  }
});

describe('an in-cluster database with declared pod labels', () => {
  /** Builds observations in which Tessera and the signer both use this database. */
  const withPods = (database: TesseraObservation['database']) => {
    const observations = structuredClone(passingObservations());
    const postgres = { host: 'db.demo-alpha.svc', podLabels: { app: 'postgres' } };
    for (const one of [observations.tesseras[0]!, observations.signers[0]!]) {
      Object.assign(one.declared.spec, { database: { postgres } });
      Object.assign(one, { database: structuredClone(database) });
    }
    return observations;
  };
  const reasons = (observations: Observations) =>
    ['consortium.geography', 'host.isolation'].flatMap((id) =>
      fails(observations, id).map(({ kind, verdict }) => `${kind}: ${verdict.reason}`),
    );
  const { database } = passingObservations().tesseras[0]!;

  it('observes the database directly and needs no attestation', () => {
    const observations = withPods(database);
    expect(reasons(observations)).toEqual([]);
    injectFault(observations, { path: 'tesseras.0.database.0.pod.kubeNode', value: '"machine-0"' });
    injectFault(observations, { path: 'signers.0.database.0.volumes.0.regions', value: '["us"]' });
    expect(reasons(observations)).toEqual([
      expect.stringMatching(/^HsmSigner: .*outside.*jurisdiction/),
      expect.stringMatching(/^QuorumNode: .*share/),
    ]);
  });

  it('fails when no pod has the labels', () => {
    const none = '.*database.postgres.podLabels';
    expect(reasons(withPods({ at: NOW, value: [] }))).toEqual([
      expect.stringMatching(`^TesseraNode: ${none}`),
      expect.stringMatching(`^HsmSigner: ${none}`),
      expect.stringMatching(`^QuorumNode: ${none}`),
    ]);
  });

  it('needs an attestation in a namespace that the operator cannot read', () => {
    expect(reasons(withPods(undefined))).toEqual([
      expect.stringMatching(/^TesseraNode: no attestation.*db\.demo-alpha\.svc.*payloads.* eu$/),
      expect.stringMatching(/^HsmSigner: no attestation.*db\.demo-alpha\.svc.*user data.* eu$/),
      expect.stringMatching(/^QuorumNode: no attestation.*db\.demo-alpha\.svc.*hosts/),
    ]);
  });
});

it("the maximum age of the chain head follows geth's running timeouts", () => {
  const observations = structuredClone(passingObservations());
  const time = NOW.getTime() / 1000 - 24;
  injectFault(observations, { path: 'nodes.0.metrics quorum_node_block_timestamp_seconds', value: String(time) });
  const runsWith = (requesttimeoutseconds: number) =>
    injectFault(observations, {
      path: 'nodes.0.evidence.door.chainConfiguration.qbft',
      value: JSON.stringify({ blockperiodseconds: 2, requesttimeoutseconds }),
    });
  runsWith(10);
  expect(fails(observations, 'client.metrics')).toEqual([]);
  runsWith(4);
  expect(fails(observations, 'client.metrics').map(({ name }) => name)).toEqual(['alpha-validator']);
});

it('host.patched states that the image age was not checked', () => {
  expect(rowsOf(passingObservations(), 'host.patched')[0]?.verdict.evidence).toContain('image age');
});

it('a control that throws fails without affecting the others', () => {
  const breaks = () => {
    throw new Error('oops');
  };
  const rows = evaluate(passingObservations(), [{ ...CONTROLS[0]!, verify: { Consortium: breaks } }, CONTROLS[1]!]);
  expect(rows[0]?.verdict).toMatchObject({ verdict: 'Fail', evidence: 'Error: oops' });
  expect(rows.length).toBeGreaterThan(1);
});

it("a Tessera in a separate namespace is not covered by backups in the organization's namespace", () => {
  const observations = passingObservations();
  expect(fails(observations, 'tessera.key-backup')).toEqual([]);
  const tesseras = observations.tesseras.map((tessera) => ({ ...tessera, backups: { at: NOW, value: [] } }));
  expect(fails({ ...observations, tesseras }, 'tessera.key-backup')).toHaveLength(tesseras.length);
});

it('a check of a backup destination is valid for 25 minutes in every control that uses it', () => {
  const checkedMinutesAgo = (minutes: number) => {
    const observations = passingObservations();
    const at = new Date(NOW.getTime() - minutes * 60_000);
    for (const { backups } of observations.organizations)
      if (backups && 'value' in backups) for (const { store } of backups.value) Object.assign(store!, { at });
    return observations;
  };
  for (const id of ['user.key-backup', 'tessera.key-backup', 'logs.backup', 'hsm.redundancy']) {
    expect(fails(checkedMinutesAgo(24), id), id).toEqual([]);
    expect(fails(checkedMinutesAgo(26), id)[0]?.verdict.reason, id).toContain('1500 seconds');
  }
});
