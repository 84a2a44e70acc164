import type { AddressInfo } from 'node:net';
import { connect, createServer, type Server, type TLSSocket } from 'node:tls';
import { type Ca, createCa, type IssuedCertificate, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { beforeAll, describe, expect, it } from 'vitest';
import { type CaState, caPatch, caState, issuingCa, stableTrustBundle } from './ca.ts';
import { certificatesOf, shortFingerprint } from './inspect.ts';
import { decideRotation, type RotationDecision, type RotationView } from './rotation.ts';
import { secretData, secretText } from './secrets.ts';

const start = new Date(Math.floor(Date.now() / 1000) * 1000);
const minute = 60_000;
const later = (ms: number) => new Date(start.getTime() + ms);

let old: Ca;
let fresh: Ca;

beforeAll(async () => {
  const make = (unit?: string) =>
    createCa({ commonName: 'demo/alpha', now: start, days: 3650, ...(unit ? { unit } : {}) });
  [old, fresh] = await Promise.all([make(), make('since now')]);
});

const view = (state: Partial<CaState>, change: Partial<RotationView> = {}): RotationView => ({
  state: { current: old.certificatePem, ...state },
  now: start,
  spreadMs: 10 * minute,
  untrusting: [],
  holding: [],
  awaited: [],
  ...change,
});

describe('the next step of a CA rotation', () => {
  type Case = [string, () => RotationView, Partial<RotationDecision>];
  const next = () => ({ next: fresh.certificatePem });
  const previous = () => ({ current: fresh.certificatePem, previous: old.certificatePem });
  const years = 365 * 24 * 60 * minute;
  const cases: Case[] = [
    ['nothing while the CA is new', () => view({}), { kind: 'rest' }],
    [
      "nothing shortly before 60 % of the CA's lifetime",
      () => view({}, { now: later(5.99 * years) }),
      { kind: 'rest' },
    ],
    [
      'to create a new CA from 60 % of the lifetime',
      () => view({}, { now: later(6.01 * years) }),
      { kind: 'begin', why: 'age' },
    ],
    ['to create a new CA on request', () => view({ request: 'one' }), { kind: 'begin', why: 'request' }],
    [
      'nothing for a request that was already handled',
      () => view({ request: 'one', handled: 'one' }),
      { kind: 'rest' },
    ],
    ['to create a new CA for a second request', () => view({ request: 'two', handled: 'one' }), { kind: 'begin' }],
    [
      'to wait while a pod does not trust the new CA',
      () => view(next(), { untrusting: ['Pod a'] }),
      { kind: 'wait', phase: 'spreading', reason: { kind: 'untrusting', who: ['Pod a'] } },
    ],
    [
      'to wait for a tenant for up to six times the spread',
      () => view(next(), { untrustingTenants: ['ConfigMap a'], now: later(59 * minute) }),
      { kind: 'wait', reason: { kind: 'tenants', who: ['ConfigMap a'], until: later(60 * minute) } },
    ],
    [
      'to go on without a tenant after that',
      () => view(next(), { untrustingTenants: ['ConfigMap a'], now: later(60 * minute) }),
      { kind: 'markTrusted' },
    ],
    [
      'to keep the timer when a tenant stops trusting the new CA',
      () => view({ ...next(), trustedSince: start }, { untrustingTenants: ['ConfigMap a'], now: later(10 * minute) }),
      { kind: 'switch' },
    ],
    ['to record when the new CA is trusted everywhere', () => view(next()), { kind: 'markTrusted' }],
    [
      'to reset the timer when a pod stops trusting the new CA',
      () => view({ ...next(), trustedSince: start }, { untrusting: ['Pod a'], now: later(60 * minute) }),
      { kind: 'unmarkTrusted' },
    ],
    [
      'to wait for the bundle to spread',
      () => view({ ...next(), trustedSince: start }, { now: later(9 * minute) }),
      { kind: 'wait', reason: { kind: 'time' }, at: later(10 * minute) },
    ],
    [
      'to wait for members in other clusters',
      () => view({ ...next(), trustedSince: start }, { now: later(10 * minute), awaited: ['charlie'] }),
      { kind: 'wait', reason: { kind: 'awaited', who: ['charlie'] } },
    ],
    [
      'to switch to the new CA once the bundle has spread',
      () => view({ ...next(), trustedSince: start }, { now: later(10 * minute) }),
      { kind: 'switch' },
    ],
    [
      'to wait while a certificate of the old CA is in use',
      () => view(previous(), { holding: ['Secret a'] }),
      { kind: 'wait', phase: 'reissuing', reason: { kind: 'holding', who: ['Secret a'] } },
    ],
    ['to record when the old CA is no longer in use', () => view(previous()), { kind: 'markUnused' }],
    [
      'to reset the timer when a certificate of the old CA reappears',
      () => view({ ...previous(), unusedSince: start }, { holding: ['Secret a'] }),
      { kind: 'unmarkUnused' },
    ],
    [
      'to wait before distrusting the old CA',
      () => view({ ...previous(), unusedSince: start }, { now: later(9 * minute) }),
      { kind: 'wait', reason: { kind: 'time' } },
    ],
    [
      'to distrust the old CA after the wait',
      () => view({ ...previous(), unusedSince: start }, { now: later(10 * minute) }),
      { kind: 'finish' },
    ],
    [
      'to ignore a new request while a rotation is in progress',
      () => view({ ...previous(), request: 'two' }, { holding: ['Secret a'] }),
      { kind: 'wait' },
    ],
  ];
  it.each(cases)('the next step is %s', (_, of, expected) => expect(decideRotation(of())).toMatchObject(expected));
});

/** Applies a JSON merge patch to a Secret, as the API server does. */
function merged(secret: Secret, patch: object): Secret {
  const { metadata, data = {} } = patch as { metadata: { annotations: object }; data?: object };
  const kept = (values: object) => Object.fromEntries(Object.entries(values).filter(([, value]) => value !== null));
  return {
    ...secret,
    metadata: { ...secret.metadata, annotations: kept({ ...secret.metadata.annotations, ...metadata.annotations }) },
    data: kept({ ...secret.data, ...data }),
  };
}

/** Runs a mutual TLS handshake. True if each side accepted the other's certificate. */
async function handshake(
  server: { leaf: IssuedCertificate; trust: string },
  client: { leaf: IssuedCertificate; trust: string },
): Promise<boolean> {
  const options = ({ leaf, trust }: typeof server) => ({
    cert: leaf.certificatePem,
    key: leaf.keyPem,
    ca: certificatesOf(trust),
  });
  const listener: Server = createServer({ ...options(server), requestCert: true, rejectUnauthorized: true }, (socket) =>
    socket.end('hello'),
  );
  listener.on('tlsClientError', () => undefined);
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
  const { port } = listener.address() as AddressInfo;
  try {
    return await new Promise<boolean>((resolve) => {
      const socket: TLSSocket = connect({ host: '127.0.0.1', port, servername: 'localhost', ...options(client) });
      socket.on('data', () => resolve(true));
      socket.on('error', () => resolve(false));
      socket.on('close', () => resolve(false));
    });
  } finally {
    listener.close();
  }
}

describe('during a CA rotation', () => {
  const leafOf = (ca: Ca) =>
    issueCertificate({
      ca,
      now: new Date(),
      days: 1,
      commonName: 'leaf',
      dnsNames: ['localhost'],
      usages: ['server', 'client'],
    });

  it('every certificate in use is trusted, even by a peer that is one step behind', async () => {
    let secret: Secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'organization-ca', namespace: 'ns', resourceVersion: '1' },
      data: secretData({ 'tls.crt': old.certificatePem, 'tls.key': old.keyPem }),
    };
    const changes = [
      { kind: 'begin', ca: fresh },
      { kind: 'markTrusted', at: start },
      { kind: 'switch' },
      { kind: 'markUnused', at: start },
      { kind: 'finish' },
    ] as const;
    const first = issuingCa(secret)!;
    let sides = [{ leaf: await leafOf(first), trust: first.bundle! }];
    for (const change of changes) {
      secret = merged(secret, caPatch(secret, change));
      const ca = issuingCa(secret)!;
      const current = { leaf: await leafOf(ca), trust: ca.bundle! };
      // One side has applied this step and the other has not. The last step waits until no side is behind.
      const behind = change.kind === 'finish' ? [sides.at(-1)!] : sides;
      for (const other of behind) {
        expect(await handshake(current, other), `${change.kind}: server ahead`).toBe(true);
        expect(await handshake(other, current), `${change.kind}: client ahead`).toBe(true);
      }
      sides = [...behind.slice(-1), current];
    }
    expect(caState(secret)).toMatchObject({
      current: fresh.certificatePem,
      next: undefined,
      previous: undefined,
    });
    expect(secretText(secret, 'tls.key')).toBe(fresh.keyPem);
    const after = { leaf: await leafOf(fresh), trust: issuingCa(secret)!.bundle! };
    expect(await handshake(after, { leaf: await leafOf(old), trust: after.trust })).toBe(false);
  });

  it('a handshake between old and new CA fails without the overlapping bundle', async () => {
    const before = { leaf: await leafOf(old), trust: old.certificatePem };
    const after = { leaf: await leafOf(fresh), trust: fresh.certificatePem };
    expect(await handshake(after, before)).toBe(false);
  });

  it('the switch drops the old key, and patches include the resource version', () => {
    const secret: Secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'organization-ca', resourceVersion: '7', annotations: { 'quorum-operator.io/rotate': 'now' } },
      data: secretData({ 'tls.crt': old.certificatePem, 'tls.key': old.keyPem }),
    };
    const started = merged(secret, caPatch(secret, { kind: 'begin', ca: fresh }));
    expect(caState(started)).toMatchObject({ request: 'now', handled: 'now', next: fresh.certificatePem });
    expect(caPatch(started, { kind: 'switch' })).toMatchObject({ metadata: { resourceVersion: '7' } });
    const switched = merged(started, caPatch(started, { kind: 'switch' }));
    expect(Object.keys(switched.data!).sort()).toEqual(['previous.crt', 'tls.crt', 'tls.key']);
    expect(JSON.stringify(switched.data)).not.toContain(Buffer.from(old.keyPem).toString('base64'));
    expect(stableTrustBundle(caState(started)!)).toBe(stableTrustBundle(caState(switched)!));
    expect(shortFingerprint(issuingCa(switched)!.bundle!)).toBe(shortFingerprint(fresh.certificatePem));
  });
});
