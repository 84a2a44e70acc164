import { labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { childLabels } from '@quorum-operator/operator/domain/workload/children/labels.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import {
  applyManifests,
  type Images,
  imageOf,
  namespace,
  OPERATOR_NAMESPACE,
} from '@quorum-operator/tools/demo/install.ts';
import {
  CLIENT_NAMESPACE,
  CONSORTIUM,
  organizationCa,
  organizationNamespace,
  waitReady,
} from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { UNAUTHORIZED_NAMESPACE } from '@quorum-operator/tools/demo/refusals.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { onlyExample } from '../src/scenario/only-example.ts';
import { OUTSIDE, type Outside, openOutside } from '../src/scenario/outside.ts';
import { expectedResults, type Prober, probeAll } from '../src/scenario/reach.ts';
import * as remote from '../src/scenario/remote-member.ts';
import { isLocal, openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';

const alpha = organizationNamespace('alpha');
const bravo = organizationNamespace('bravo');
const charlie = organizationNamespace('charlie');

const podLabels = (
  program: 'goquorum' | 'tessera' | 'hsm-signer' | 'postgres',
  component: 'node' | 'tessera' | 'signer-token' | 'postgres',
  organization: string,
  instance: string,
  signer?: string,
) => childLabels({ program, component, organization, instance, consortium: CONSORTIUM, signer });

/** Labels that any cluster user could set to imitate an operator-managed pod, without naming an instance. */
const imitatedLabels = {
  [labels.managedBy]: MANAGED_BY,
  [labels.consortium]: CONSORTIUM,
  [labels.organization]: 'alpha',
  [labels.component]: 'node',
};

/** No prober imitates a pod that is also a target. */
const probers: Prober[] = [
  // These namespaces have no NetworkPolicy. They prove that the outside targets are reachable.
  {
    name: 'client',
    namespace: CLIENT_NAMESPACE,
    allowed: ['gateway', 'gatewayOfCharlie', 'api', 'kubelet', 'outside', 'web'],
  },
  { name: 'unauthorized', namespace: UNAUTHORIZED_NAMESPACE, allowed: ['api', 'kubelet', 'outside', 'web'] },
  {
    name: 'unauthorized-in-our-labels',
    namespace: UNAUTHORIZED_NAMESPACE,
    labels: imitatedLabels,
    allowed: ['api', 'kubelet', 'outside', 'web'],
  },
  { name: 'fresh', namespace: alpha, allowed: [] },
  { name: 'fresh-in-our-labels', namespace: alpha, labels: imitatedLabels, allowed: [] },
  {
    name: 'member',
    namespace: alpha,
    labels: podLabels('goquorum', 'node', 'alpha', 'alpha-member', 'alpha-signer'),
    allowed: ['gateway', 'peer', 'peerOfCharlie', 'q2t', 'database'],
  },
  {
    name: 'node-of-another',
    namespace: bravo,
    labels: podLabels('goquorum', 'node', 'bravo', 'bravo-validator', 'bravo-signer'),
    allowed: ['peer', 'peerOfCharlie'],
  },
  {
    name: 'tessera-of-another',
    namespace: bravo,
    labels: podLabels('tessera', 'tessera', 'bravo', 'bravo-tessera'),
    allowed: ['tesseraPeer'],
  },
  {
    name: 'database-of-another',
    namespace: bravo,
    labels: podLabels('postgres', 'postgres', 'bravo', 'bravo-signer'),
    allowed: [],
  },
  {
    // The token is already initialized, so the Job's access to the API server has been revoked.
    name: 'token-job',
    namespace: alpha,
    labels: podLabels('hsm-signer', 'signer-token', 'alpha', 'alpha-signer'),
    allowed: [],
  },
  {
    name: 'operator',
    namespace: OPERATOR_NAMESPACE,
    labels: { [labels.name]: 'quorum-operator', 'app.kubernetes.io/component': 'operator' },
    // Egress to port 443 is unrestricted unless networkPolicy.apiServer.cidrs is set in the chart.
    allowed: ['ops', 'tesseraSidecar', 'api', 'web'],
  },
  {
    name: 'beside-the-operator',
    namespace: OPERATOR_NAMESPACE,
    allowed: ['api', 'kubelet', 'outside', 'web'],
  },
];

describe.skipIf(!runsSlowScenarios())('network reachability (QUORUM_NIGHTLY=1, or its file is named)', () => {
  let cluster: Cluster;
  let image: string;
  /** Hosts outside the cluster. Only available with a local cluster. */
  let outside: Outside | undefined;

  const podAddress = async (ns: string, ...selection: string[]) =>
    (await getField(cluster, ['pod', '-n', ns, ...selection], '{..status.podIP}')).trim();

  const kubeNodeAddress = async () =>
    getField(cluster, ['nodes'], '{.items[0].status.addresses[?(@.type=="InternalIP")].address}');

  beforeAll(async () => {
    let images: Images;
    ({ cluster, images } = await openSharedCluster());
    image = imageOf(images, 'fixture-client');
    if (isLocal()) outside = await openOutside(cluster, [443, 8443, 30303]);
    await applyManifests(cluster, [namespace(UNAUTHORIZED_NAMESPACE)]);
    await onlyExample(cluster);
    // Clean up after an interrupted earlier run.
    await remote.leave(cluster);
    await remote.leaveWithTessera(cluster);
  });

  afterAll(() => outside?.close());

  test('allowed connections succeed, and all others time out', async () => {
    const node = await podAddress(alpha, 'alpha-validator-0');
    const operator = await podAddress(OPERATOR_NAMESPACE, '-l', 'app.kubernetes.io/component=operator');
    // Use DNS names where possible, which also tests DNS. The trailing dot skips the search list.
    const targets = {
      gateway: `alpha-validator.${alpha}.svc.cluster.local.:8443`,
      gatewayOfCharlie: `charlie-validator.${charlie}.svc.cluster.local.:8443`,
      ops: `alpha-validator.${alpha}.svc.cluster.local.:9443`,
      peer: `alpha-validator-p2p.${alpha}.svc.cluster.local.:30303`,
      peerOfCharlie: `charlie-validator-p2p.${charlie}.svc.cluster.local.:30303`,
      q2t: `alpha-tessera.${alpha}.svc.cluster.local.:9101`,
      tesseraPeer: `alpha-tessera.${alpha}.svc.cluster.local.:9000`,
      tesseraSidecar: `${await podAddress(alpha, 'alpha-tessera-0')}:9443`,
      database: `alpha-signer-postgres.${alpha}.svc.cluster.local.:5432`,
      probes: `${node}:8080`,
      geth: `${node}:8545`,
      operatorMetrics: `${operator.split(' ')[0]}:9402`,
      api: 'kubernetes.default.svc.cluster.local.:443',
      kubelet: `${await kubeNodeAddress()}:10250`,
      ...(outside && { outside: `${OUTSIDE.unrelated}:30303`, web: `${OUTSIDE.unrelated}:443` }),
    };
    expect(await probeAll(cluster, image, probers, targets)).toEqual(expectedResults(probers, targets));
  });

  test.skipIf(!isLocal())('a host outside a local cluster cannot reach a node, Tessera or a database', async () => {
    const pods = await Promise.all(
      [
        ['alpha-validator-0', 30303],
        ['alpha-validator-0', 8443],
        ['alpha-validator-0', 9443],
        ['alpha-tessera-0', 9101],
        ['alpha-tessera-0', 9000],
        ['alpha-signer-postgres-0', 5432],
      ].map(async ([pod, port]) => [await podAddress(alpha, `${pod}`), Number(port)] as const),
    );
    const results = await Promise.all(pods.map(([host, port]) => outside!.reach(OUTSIDE.member, host, port)));
    expect(results).toEqual(pods.map(() => ({ connected: false, error: 'timeout' })));
  });

  test.skipIf(!isLocal())(
    "only a remote member's address range reaches an exposed node, and the node reaches only the member's enode",
    async () => {
      const exposed = await remote.join(cluster, await kubeNodeAddress());
      try {
        expect(exposed.enode).toMatch(new RegExp(`@${exposed.host}:${exposed.port}\\?discport=0$`));
        const refused = { connected: false, error: 'timeout' };
        const hidden = await podAddress(charlie, 'charlie-validator-0');
        expect(await outside!.reach(OUTSIDE.member, exposed.host, exposed.port, 10_000)).toEqual({ connected: true });
        expect(await outside!.reach(OUTSIDE.unrelated, exposed.host, exposed.port)).toEqual(refused);
        expect(await outside!.reach(OUTSIDE.member, hidden, 30303)).toEqual(refused);
        const gateway = await podAddress(charlie, `${exposed.node}-0`);
        expect(await outside!.reach(OUTSIDE.member, gateway, 8443)).toEqual(refused);

        // An unexposed Tessera accepts no outside connection, even from a remote member.
        const tesseraIp = await podAddress(alpha, 'alpha-tessera-0');
        for (const port of [9000, 9101]) {
          expect(await outside!.reach(OUTSIDE.member, tesseraIp, port)).toEqual(refused);
        }

        const targets = {
          remote: `${OUTSIDE.member}:30303`,
          remoteWeb: `${OUTSIDE.member}:443`,
          outside: `${OUTSIDE.unrelated}:30303`,
          peer: `alpha-validator-p2p.${alpha}.svc.cluster.local.:30303`,
        };
        const labels = podLabels('goquorum', 'node', 'charlie', exposed.node);
        const pods = [
          { name: 'exposed', namespace: charlie, labels, allowed: ['remote', 'peer'] },
          { name: 'fresh', namespace: charlie, allowed: [] },
        ];
        expect(await probeAll(cluster, image, pods, targets)).toEqual(expectedResults(pods, targets));

        // The other two exposure types, LoadBalancer and Address, allow the same ranges.
        const reached = (from: string, { host, port }: remote.ExposedNode) =>
          expect.poll(() => outside!.reach(from, host, port), { timeout: 60_000, interval: 1_000 });
        const balanced = await remote.exposeByLoadBalancer(cluster);
        await reached(OUTSIDE.member, balanced).toEqual({ connected: true });
        expect(await outside!.reach(OUTSIDE.unrelated, balanced.host, balanced.port)).toEqual(refused);
        const forwarded = await remote.exposeByAddress(cluster, exposed.host, 31999);
        await reached(OUTSIDE.member, forwarded).toEqual({ connected: true });
        expect(await outside!.reach(OUTSIDE.unrelated, forwarded.host, forwarded.port)).toEqual(refused);
        expect(await outside!.reach(OUTSIDE.member, balanced.host, balanced.port)).toMatchObject({ connected: false });

        await remote.hide(cluster);
        await reached(OUTSIDE.member, forwarded).toMatchObject({ connected: false });
      } finally {
        await remote.leave(cluster);
      }
    },
    900_000,
  );

  test.skipIf(!isLocal())(
    'only a remote member reaches an exposed Tessera, with mutual TLS, and Tessera reaches only that member',
    async () => {
      const kubeNodeIp = await kubeNodeAddress();
      try {
        const { port, certificate } = await remote.joinWithTessera(cluster);
        const [name, ca] = [remote.TESSERA_HOST, await organizationCa(cluster, 'alpha')];
        const upcheck = (
          from: string,
          clientCertificate?: { readonly certificatePem: string; readonly keyPem: string },
        ) =>
          outside!.upcheck(from, kubeNodeIp, port, {
            name,
            ca,
            ...(clientCertificate && { cert: clientCertificate.certificatePem, key: clientCertificate.keyPem }),
          });
        // After its restart, Tessera serves its new host name and trusts the new member's CA.
        const upcheckAsMember = () => upcheck(OUTSIDE.member, certificate);
        await expect.poll(upcheckAsMember, { timeout: 420_000, interval: 1_000 }).toEqual({ status: 200 });
        await waitReady(cluster, consoleOutput(), 420);

        const now = new Date();
        const foreignCa = await createCa({ commonName: 'echo', now, days: 1 });
        const foreign = await issueCertificate({
          commonName: 'echo-tessera',
          usages: ['client'],
          ca: foreignCa,
          now,
          days: 1,
        });
        const refusedByTls = { error: expect.stringMatching(/^(?!timeout)/) };
        expect(await upcheck(OUTSIDE.member)).toEqual(refusedByTls);
        expect(await upcheck(OUTSIDE.member, foreign)).toEqual(refusedByTls);
        expect(await upcheck(OUTSIDE.unrelated, certificate)).toEqual({ error: 'timeout' });
        expect(await upcheckAsMember()).toEqual({ status: 200 });
        const pod = await podAddress(alpha, 'alpha-tessera-0');
        expect(await outside!.reach(OUTSIDE.member, pod, 9101)).toEqual({ connected: false, error: 'timeout' });

        const targets = {
          remoteTessera: `${OUTSIDE.member}:${remote.REMOTE_TESSERA_PORT}`,
          remoteWeb: `${OUTSIDE.member}:443`,
          outside: `${OUTSIDE.unrelated}:${remote.REMOTE_TESSERA_PORT}`,
        };
        const labels = podLabels('tessera', 'tessera', 'alpha', 'alpha-tessera');
        const pods = [
          { name: 'exposed-tessera', namespace: alpha, labels, allowed: ['remoteTessera'] },
          { name: 'fresh', namespace: alpha, allowed: [] },
        ];
        expect(await probeAll(cluster, image, pods, targets)).toEqual(expectedResults(pods, targets));
      } finally {
        await remote.leaveWithTessera(cluster);
        await waitReady(cluster, consoleOutput(), 420);
      }
    },
    1_500_000,
  );
});
