import { consortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { extraData } from '@quorum-operator/common/ethereum/genesis.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { KubeApiError, KubeConnectionError } from '@quorum-operator/common/kube/errors.ts';
import type { Condition } from '@quorum-operator/common/kube/types.ts';
import { beforeAll, describe, expect, it } from 'vitest';
import {
  consortium,
  fixedIdentity,
  now,
  observe,
  organizations,
  quorumNode,
  withNode,
  withOrganization,
} from '../../../test/consortium/testing.ts';
import { decide } from './decide.ts';
import { resolveGenesis } from './genesis-source.ts';
import type { Observation } from './observation.ts';
import { statusOf, statusOfFailure, statusOfSuspended } from './status.ts';

let caPem: string;
let shortPem: string;

beforeAll(async () => {
  caPem = (await createCa({ commonName: 'demo', now, days: 3650 })).certificatePem;
  shortPem = (await createCa({ commonName: 'demo', now, days: 30 })).certificatePem;
});

function complete(of = consortium()): Observation {
  const base = observe(of);
  const genesis = resolveGenesis(base);
  return {
    ...base,
    operatorCa: { ...base.operatorCa, caPem },
    organizations: base.organizations.map((organization) => ({
      ...organization,
      ca: { kind: 'present', value: caPem },
      genesis: genesis.kind === 'known' ? genesis.text : undefined,
    })),
  };
}

function status(observation: Observation) {
  return statusOf(observation, decide(observation));
}

function condition(observation: Observation, type: string): Condition | undefined {
  return status(observation).conditions?.find((candidate) => candidate.type === type);
}

describe('the hash of block 0', () => {
  const [own, other] = [`0x${'a1'.repeat(32)}`, `0x${'b2'.repeat(32)}`];
  const reporting = (hashes: Record<string, string>, recorded?: string) => {
    const first = complete();
    const record = { ...status(first).genesis!, ...(recorded ? { hash: recorded } : {}) };
    const observation = complete(consortium({}, { genesis: record }));
    const withHash = (genesisHash: string) => ({
      quorumNode: { ...quorumNode(true), status: { ...quorumNode(true).status, genesisHash } },
    });
    return Object.entries(hashes).reduce((all, [name, hash]) => withNode(all, name, withHash(hash)), observation);
  };

  it('records the hash once the reporting nodes agree, and keeps it while no node reports', () => {
    expect(status(reporting({})).genesis).not.toHaveProperty('hash');
    expect(status(reporting({ 'alpha-validator': own, 'bravo-validator': own })).genesis?.hash).toBe(own);
    expect(status(reporting({}, own)).genesis?.hash).toBe(own);
    expect(consortiumStatus.safeParse(status(reporting({ 'alpha-validator': own }))).success).toBe(true);
  });

  it('names a node with a different hash and does not overwrite the recorded one', () => {
    const changed = reporting({ 'alpha-validator': own, 'bravo-validator': other }, own);
    expect(status(changed).genesis?.hash).toBe(own);
    expect(condition(changed, 'GenesisReady')).toMatchObject({ status: 'False', reason: 'GenesisConflict' });
    expect(condition(changed, 'GenesisReady')?.message).toMatch(
      new RegExp(`${own}.*demo-bravo/bravo-validator.*${other}`),
    );
    expect(condition(changed, 'GenesisReady')?.message).not.toContain('alpha-validator');
    const undecided = reporting({ 'alpha-validator': own, 'bravo-validator': other });
    expect(status(undecided).genesis).not.toHaveProperty('hash');
    expect(condition(undecided, 'GenesisReady')?.message).toMatch(new RegExp(`alpha-validator.*${own}`));
  });

  it('records the hash with the genesis only once every hosted validator has its key', () => {
    const first = withNode(complete(), 'bravo-validator', { key: { kind: 'absent' } });
    expect(status(first).genesis).toBeUndefined();
  });
});

describe('status', () => {
  it('reports Ready with a summary for a healthy network', () => {
    const { conditions, ...rest } = status(complete());
    expect(conditions?.map(({ type, status: value, reason }) => [type, value, reason])).toEqual([
      ['NamespacesReady', 'True', 'NamespacesPrepared'],
      ['GenesisReady', 'True', 'GenesisStored'],
      ['CertificatesValid', 'True', 'CertificatesValid'],
      ['Ready', 'True', 'Running'],
    ]);
    expect(rest).toMatchObject({
      observedGeneration: 1,
      summary: '4 organizations, 4/4 validators ready',
      genesis: { chainId: 83210 },
      organizations: [
        { name: 'alpha', namespace: 'demo-alpha', caNotAfter: '2036-02-27T12:00:00Z' },
        { name: 'bravo' },
        { name: 'charlie' },
        { name: 'delta' },
      ],
    });
    expect(rest.validators?.[0]).toEqual({
      organization: 'alpha',
      node: 'alpha-validator',
      address: fixedIdentity('alpha-validator').address,
      ready: true,
    });
  });

  it('computes the same status at a later time', () => {
    const first = status(complete());
    const again = complete(consortium({}, first));
    expect(status({ ...again, now: new Date(now.getTime() + 3_600_000) })).toEqual(first);
  });

  it.each<[string, (observation: Observation) => Observation, string, string]>([
    [
      'a QuorumNode that does not exist',
      (o) => withNode(o, 'bravo-validator', { quorumNode: undefined }),
      'ValidatorsNotReady',
      'QuorumNode demo-bravo/bravo-validator: not found',
    ],
    [
      'a QuorumNode that is not Ready',
      (o) => withNode(o, 'bravo-validator', { quorumNode: quorumNode(false) }),
      'ValidatorsNotReady',
      'QuorumNode demo-bravo/bravo-validator: PodStarting: the pod starts',
    ],
    [
      'a genesis that is not stored',
      (o) => withOrganization(o, 'bravo', { genesis: undefined }),
      'GenesisPending',
      'genesis',
    ],
    [
      'a Service without an address',
      (o) => withNode(o, 'bravo-validator', { clusterIP: undefined }),
      'AddressPending',
      'Service demo-bravo/bravo-validator-p2p',
    ],
  ])('names %s', (_, change, reason, message) => {
    const observation = change(complete());
    expect(condition(observation, 'Ready')).toMatchObject({ status: 'False', reason });
    expect(condition(observation, 'Ready')?.message).toContain(message);
    expect(condition(observation, 'Reconciling')).toBeDefined();
    expect(condition(observation, 'Stalled')).toBeUndefined();
  });

  it('names a few of many missing validators and counts the rest', () => {
    const spec = {
      organizations: [{ name: 'alpha' }],
      validators: Array.from({ length: 7 }, (_, index) => ({ organization: 'alpha', node: `v${index}` })),
    };
    const base = complete(consortium(spec));
    const observation = { ...base, nodes: base.nodes.map((node) => ({ ...node, quorumNode: undefined })) };
    const { message } = condition(observation, 'Ready')!;
    expect(message.match(/not found/g)).toHaveLength(4);
    expect(message).toMatch(/ \(and 3 more\)$/);
  });

  it('keeps the recorded addresses, CA expiry and genesis while their objects are missing', () => {
    const recorded = status(complete());
    const base = complete(consortium({}, recorded));
    const lost = withOrganization(withNode(base, 'alpha-validator', { key: { kind: 'absent' } }), 'alpha', {
      ca: { kind: 'absent' },
    });
    const bare = {
      ...lost,
      organizations: lost.organizations.map((organization) => ({ ...organization, genesis: undefined })),
    };
    const next = status(bare);
    expect(next.genesis).toEqual(recorded.genesis);
    expect(next.organizations).toEqual(recorded.organizations);
    expect(next.validators).toEqual(recorded.validators);
    expect(condition(bare, 'Stalled')).toMatchObject({ status: 'True', reason: 'KeyLost' });
    expect(condition(bare, 'CertificatesValid')).toMatchObject({ status: 'False', reason: 'KeyLost' });
  });

  it('does not record the address of a swapped key', () => {
    const recorded = status(complete());
    const swapped = withNode(complete(consortium({}, recorded)), 'alpha-validator', {
      key: { kind: 'present', value: fixedIdentity('other') },
    });
    expect(status(swapped).validators?.[0]?.address).toBe(fixedIdentity('alpha-validator').address);
  });

  it('does not record a genesis that is not stored', () => {
    const base = complete();
    const bare = {
      ...base,
      organizations: base.organizations.map((organization) => ({ ...organization, genesis: undefined })),
    };
    expect(status(bare).genesis).toBeUndefined();
  });

  it('warns about an expiring CA, and fails when a CA has expired', () => {
    const expiring = withOrganization(complete(), 'alpha', { ca: { kind: 'present', value: shortPem } });
    expect(condition(expiring, 'CertificatesValid')).toMatchObject({ status: 'True', reason: 'CertificateExpiring' });
    expect(condition(expiring, 'Ready')).toMatchObject({ status: 'True' });
    const expired = { ...expiring, now: new Date(now.getTime() + 31 * 86_400_000) };
    expect(condition(expired, 'CertificatesValid')).toMatchObject({ status: 'False', reason: 'CertificateExpired' });
    expect(condition(expired, 'Ready')?.message).toMatch(/organization alpha.*2026-03-31/);
  });

  it('counts remote validators separately', () => {
    const identity = fixedIdentity('remote');
    const spec = {
      organizations: [{ name: 'alpha' }, { name: 'echo', hosted: false, remote: {} }],
      validators: [
        { organization: 'alpha', node: 'alpha-validator' },
        { organization: 'echo', address: identity.address, enode: `enode://${identity.publicKey}@198.51.100.1:30303` },
      ],
    };
    expect(status(complete(consortium(spec))).summary).toBe('2 organizations, 1/1 validators ready and 1 elsewhere');
  });

  describe('verdicts on an imported genesis', () => {
    const importing = (config: object) => {
      const addresses = organizations.map((organization) => fixedIdentity(`${organization}-validator`).address);
      const text = JSON.stringify({ config: { chainId: 83210, ...config }, extraData: extraData('QBFT', addresses) });
      const observation = complete(consortium({ genesis: { import: { genesis: text } } }));
      return {
        ...observation,
        imported: { kind: 'text', text } as const,
        organizations: observation.organizations.map((organization) => ({ ...organization, genesis: text })),
      };
    };

    it('sorts verdicts by severity', () => {
      const verdicts = status(importing({ qbft: { blockperiodseconds: 1 } })).genesis?.verdicts ?? [];
      const kinds = verdicts.map(({ verdict }) => verdict);
      expect(kinds).toEqual([...kinds].sort((a, b) => 'FRS'.indexOf(a[0]!) - 'FRS'.indexOf(b[0]!)));
      expect(verdicts).toContainEqual(
        expect.objectContaining({ setting: 'config.qbft.blockperiodseconds', verdict: 'Risky' }),
      );
      expect(verdicts).toContainEqual(expect.objectContaining({ setting: 'config.chainId', verdict: 'Safe' }));
    });

    it("stay within the schema's limits for an oversized genesis", () => {
      const odd = Object.fromEntries(Array.from({ length: 100 }, (_, index) => [`${'k'.repeat(400)}${index}`, 1]));
      const { genesis } = status(importing({ qbft: {}, ...odd }));
      expect(genesis?.verdicts).toHaveLength(64);
      expect(consortiumStatus.shape.genesis.safeParse(genesis).error).toBeUndefined();
    });

    it('come with the effective consensus settings, and turn Safe once a transition fixes the setting', () => {
      const cap = 'config.qbft.maxRequestTimeoutSeconds';
      const observation = importing({ qbft: {} });
      const { genesis } = status(observation);
      expect(genesis?.consensus).toEqual([
        { block: 0, blockPeriodSeconds: 5, requestTimeoutSeconds: 10, epochLength: 30_000 },
      ]);
      expect(consortiumStatus.shape.genesis.safeParse(genesis).error).toBeUndefined();
      const transition = { block: 9, blockPeriodSeconds: 5, requestTimeoutSeconds: 10, maxRequestTimeoutSeconds: 50 };
      const verdictWith = (passed: boolean) => {
        const consortium = { ...observation.consortium, status: { transitions: [{ ...transition, passed }] } as never };
        return status({ ...observation, consortium }).genesis?.verdicts?.find(({ setting }) => setting === cap)
          ?.verdict;
      };
      expect([verdictWith(false), verdictWith(true)]).toEqual(['Risky', 'Safe']);
    });

    it('gives no verdicts for a created genesis', () => {
      expect(status(complete()).genesis).not.toHaveProperty('verdicts');
    });
  });

  it('reports Suspended and keeps its records', () => {
    const recorded = status(complete());
    const suspended = statusOfSuspended(consortium({ suspend: true }, recorded), now);
    const conditions = suspended.conditions!;
    expect(conditions.find(({ type }) => type === 'Ready')).toMatchObject({ status: 'False', reason: 'Suspended' });
    expect(conditions.some(({ type }) => type === 'Reconciling' || type === 'Stalled')).toBe(false);
    expect(suspended).toMatchObject({ genesis: recorded.genesis, validators: recorded.validators });
  });

  describe('after a failed reconcile', () => {
    const refused = (code: number, reason: string) =>
      new KubeApiError({ code, reason, message: 'told by the server', request: 'PATCH /api/v1/x' });
    const failure = (error: unknown) => {
      const recorded = status(complete());
      return { recorded, next: statusOfFailure(consortium({}, recorded), error, now) };
    };

    it.each<[string, unknown, string | RegExp]>([
      ['a missing permission', refused(403, 'Forbidden'), 'told by the server'],
      ['a damaged Secret', new Error('Secret operator/quorum-operator-ca has no tls.crt'), 'quorum-operator-ca'],
      [
        'an invalid object without quoting the server',
        refused(422, 'Invalid'),
        /^(?!.*told by the server).*PATCH \/api\/v1\/x: .*invalid/,
      ],
    ])('reports %s and keeps its records', (_, error, message) => {
      const { recorded, next } = failure(error);
      const ready = (next?.conditions ?? []).find(({ type }) => type === 'Ready');
      expect(ready).toMatchObject({ status: 'False', reason: 'ReconcileFailed' });
      expect(ready?.message).toMatch(message);
      expect(next).toMatchObject({
        genesis: recorded.genesis,
        validators: recorded.validators,
        organizations: recorded.organizations,
      });
    });

    it.each<[string, unknown]>([
      ['a conflict', refused(409, 'Conflict')],
      ['too many requests', refused(429, 'TooManyRequests')],
      ['a connection failure', new KubeConnectionError('GET /', new Error('refused'))],
    ])('does not report a transient error: %s', (_, error) => expect(failure(error).next).toBeUndefined());
  });
});

describe("with the chain's validator set", () => {
  const addressOf = (name: string) => fixedIdentity(name).address;
  const set = organizations.map((name) => addressOf(`${name}-validator`));
  const withoutDelta = consortium().spec.validators.slice(0, 3);

  function running(spec: object = {}, reasons: readonly string[] = [], validatorSet = set): Observation {
    const four = complete();
    const { spec: declared } = consortium(spec);
    const nodes = four.nodes.map((node, index) => {
      const reason = reasons[index] ?? 'Serving';
      const conditions = [
        { type: 'Ready', status: reason === 'Serving' ? 'True' : 'False', reason },
        { type: 'Sealing', status: 'True' },
      ];
      const quorumNode = {
        metadata: { name: node.name },
        spec: { organization: node.organization },
        status: { address: addressOf(node.name), networkId: 83210, peers: 3, conditions },
      } as QuorumNode;
      return { ...node, quorumNode, declared: declared.validators.some((entry) => entry.node === node.name) };
    });
    return { ...four, nodes, consortium: consortium(spec, status(four)), votes: { set: validatorSet } };
  }

  it('counts and reports a validator that lost only its entry, until the entry is back', () => {
    const observation = running({ validators: withoutDelta });
    const stored = status(observation);
    expect(stored).toMatchObject({ validatorSet: set, summary: '4 organizations, 4/4 validators ready, 1 undeclared' });
    for (const type of ['Ready', 'ValidatorsAgreed'])
      expect(condition(observation, type)).toMatchObject({
        status: 'False',
        reason: 'ValidatorUndeclared',
        message: expect.stringContaining('{organization: delta, node: delta-validator}'),
      });
    const restarted = { ...running(), consortium: consortium({}, stored), votes: undefined };
    expect([condition(restarted, 'Ready')?.reason, condition(restarted, 'ValidatorsAgreed')]).toEqual([
      'Running',
      undefined,
    ]);
  });

  it('does not report a validator that is being deleted', () => {
    const observation = running({ validators: withoutDelta });
    observation.nodes[3]!.quorumNode!.metadata.deletionTimestamp = now.toISOString();
    expect(condition(observation, 'Ready')?.reason).toBe('Running');
  });

  it.each<[string, string[], string[]]>([
    ['3/3 validators ready, 1 declared but not in the set', [], set.slice(0, 3)],
    ['4/4 validators ready and 1 elsewhere', [], [...set, addressOf('never declared')]],
    ['2/4 validators ready (1 unknown)', ['DoorUnreachable', 'NoPeers'], set],
    ['state of 4 validators unknown', Array(4).fill('DoorUnreachable'), set],
  ])('has the summary "%s"', (summary, reasons, validatorSet) => {
    expect(status(running({}, reasons, validatorSet)).summary).toBe(`4 organizations, ${summary}`);
  });

  it.each([
    [undefined, 'Running'],
    [83210, 'Running'],
    [7, 'NetworkIdMismatch'],
  ])('records the network ID of the nodes, and with spec.networkId %s reports %s', (networkId, reason) => {
    const observation = running({ networkId });
    expect([status(observation).networkId, condition(observation, 'Ready')?.reason]).toEqual([83210, reason]);
  });
});
