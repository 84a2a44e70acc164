import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, createServer } from 'node:tls';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { type Ca, createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import type { Key, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { describe, expect, it } from 'vitest';
import { caState } from './ca.ts';
import { ensureManagedCertificate } from './cert-manager/certificate.ts';
import { certificatesValid } from './condition.ts';
import { inspect } from './inspect.ts';
import { ensureOperatorCa } from './operator-ca.ts';
import { takeRotationStep } from './rotate.ts';
import { decideRotation, type RotationView } from './rotation.ts';
import { secretData, secretText } from './secrets.ts';
import { userCertificate } from './user-certificate.ts';

const now = new Date();
const fast = new Date(now.getTime() + 30.5 * 86_400_000);
const caAt = (time: Date, days = 3650) => createCa({ commonName: 'ca', now: time, days });
const leafOf = (issuer: Ca, time: Date) =>
  issueCertificate({
    ca: issuer,
    now: time,
    days: 90,
    commonName: 'localhost',
    dnsNames: ['localhost'],
    usages: ['server'],
  });
const secretOf = (data: Record<string, string>): Secret => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { namespace: 'ns', name: 'ca' },
  data: secretData(data),
});
const decide = (state: RotationView['state']) =>
  decideRotation({ state, now, spreadMs: 600_000, untrusting: [], holding: [], awaited: [] });

function cluster(time: Date) {
  const secrets = new Map<string, Secret>();
  const put = async (_: ResourceType, object: Secret) => {
    deps.writes += 1;
    secrets.set(object.metadata.name, object);
    return { object, created: true };
  };
  const deps = {
    secrets,
    time,
    writes: 0,
    now: () => deps.time,
    config: { namespace: 'operator', trustSpreadSeconds: 600 },
    applier: { apply: put, createOnly: put },
    client: {
      get: async (_: ResourceType, { name }: Key) => secrets.get(name),
      patch: async (type: ResourceType, { name }: Key, { data }: Secret) => {
        const live = secrets.get(name)!;
        return (await put(type, { ...live, data: { ...live.data, ...data } })).object;
      },
    },
  };
  return deps;
}

/** @returns the error code of a real TLS handshake, or `ok` */
async function handshake(leaf: Ca, ca: string): Promise<string> {
  const server = createServer({ cert: leaf.certificatePem, key: leaf.keyPem }, (socket) => socket.end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = connect({
    host: '127.0.0.1',
    port: (server.address() as AddressInfo).port,
    servername: 'localhost',
    ca,
  });
  const result = await once(socket, 'secureConnect').then(
    () => 'ok',
    (error) => error.code,
  );
  socket.destroy();
  server.close();
  return result;
}

describe('after a fast clock is corrected', () => {
  it("the operator's CA and client certificate are valid after one reconcile, and then left alone", async () => {
    const deps = cluster(fast);
    await ensureOperatorCa(deps as never);
    deps.time = now;
    const { caPem } = await ensureOperatorCa(deps as never);
    const client = deps.secrets.get(objectNames.operatorClientTls);
    for (const pem of [caPem, secretText(client, 'tls.crt')!, secretText(client, 'ca.crt')!])
      expect(inspect(pem).notBefore.getTime()).toBeLessThan(now.getTime());
    const { writes } = deps;
    await ensureOperatorCa(deps as never);
    expect(deps.writes).toBe(writes);
  });

  it.each(['tls', 'next'])('the CA in %s.crt keeps its key and name, so what it issued stays trusted', async (slot) => {
    const [good, early] = [await caAt(now), await caAt(fast)];
    const leaf = await leafOf(early, now);
    expect(await handshake(leaf, early.certificatePem)).toBe('CERT_NOT_YET_VALID');
    const secret = secretOf({
      'tls.crt': good.certificatePem,
      'tls.key': good.keyPem,
      [`${slot}.crt`]: early.certificatePem,
      [`${slot}.key`]: early.keyPem,
    });
    const deps = cluster(now);
    deps.secrets.set('ca', secret);
    const stepped = await takeRotationStep(deps as never, secret, decide(caState(secret)!), 'ca');
    const corrected = secretText(stepped, `${slot}.crt`)!;
    expect(await handshake(leaf, corrected)).toBe('ok');
    expect(secretText(stepped, `${slot}.key`)).toBe(early.keyPem);
    expect(inspect(corrected).notAfter).toEqual(inspect(early.certificatePem).notAfter);
    expect(decide(caState(stepped!)!).kind).toBe(slot === 'tls' ? 'rest' : 'markTrusted');
  });

  it('a CA that the operator did not create is left alone', async () => {
    expect(decide({ current: (await caAt(fast, 365.25)).certificatePem }).kind).toBe('rest');
  });

  it('a rotation does not wait for times in the future', async () => {
    const [current, other] = [(await caAt(now)).certificatePem, (await caAt(now)).certificatePem];
    expect(decide({ current, next: other, trustedSince: fast }).kind).toBe('markTrusted');
    expect(decide({ current, previous: other, unusedSince: fast }).kind).toBe('markUnused');
  });
});

it("a user's certificate that is not yet valid is reported", async () => {
  const { certificatePem, keyPem } = await leafOf(await caAt(now), fast);
  const secret = secretOf({ 'tls.crt': certificatePem, 'tls.key': keyPem });
  const conditionAt = (time: Date) =>
    certificatesValid({ owner: secret, now: time, given: [userCertificate('own-tls', secret, time)] });
  expect(conditionAt(now)).toMatchObject({
    status: 'False',
    reason: 'CertificateInvalid',
    message: expect.stringMatching(/ns\/own-tls.*before \d{4}-/),
  });
  expect(conditionAt(fast).status).toBe('True');
});

it("cert-manager's certificate that is not yet valid is reported", async () => {
  const { certificatePem, keyPem } = await leafOf(await caAt(now), fast);
  const names = { commonName: 'localhost', dnsNames: ['localhost'], usages: ['server'] } as const;
  const request = { namespace: 'ns', secretName: 'tls', labels: {}, ...names };
  const source = { issuer: { name: 'issuer', kind: 'Issuer', group: 'cert-manager.io' }, bundle: '' } as const;
  const ensure = (time: Date) =>
    ensureManagedCertificate(cluster(time) as never, request, source, async () =>
      secretOf({ 'tls.crt': certificatePem, 'tls.key': keyPem }),
    );
  await expect(ensure(now)).rejects.toThrow(/before \d{4}-.*clock/);
  await expect(ensure(fast)).resolves.toMatchObject({ renewed: false });
});
