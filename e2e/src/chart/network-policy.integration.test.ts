import { ingressProbeJob } from '@quorum-operator/operator/controllers/checklist/probes/ingress-probe-job.ts';
import { findHelm, render } from '@quorum-operator/tools/chart/helm.ts';
import { describe, expect, test } from 'vitest';

const ofKind = async (kind: string, args: string[]) => (await render({ args })).filter((one) => one.kind === kind);

describe.skipIf(findHelm() === undefined)("the operator's network policy, with helm", () => {
  test('has the rules of networkPolicy.dns, on port 53 unless they name ports', async () => {
    const to = [{ ipBlock: { cidr: '10.100.0.10/32' } }];
    const own = { to, ports: [{ port: 1053, protocol: 'UDP' }] };
    const [policy] = await ofKind('NetworkPolicy', [
      '--set-json',
      `networkPolicy.dns=${JSON.stringify([{ to }, own])}`,
    ]);
    expect(policy!.spec.egress).toContainEqual(own);
    expect(policy!.spec.egress).toContainEqual({
      to,
      ports: ['UDP', 'TCP'].map((protocol) => ({ port: 53, protocol })),
    });
  });

  test("allows all egress of the checklist's probe, but not of the operator", async () => {
    const [operator, probe] = await ofKind('NetworkPolicy', []);
    const job = ingressProbeJob({ name: 'probe', namespace: 'system', image: 'i', consortium: 'demo', targets: [] });
    const selector = Object.fromEntries(
      probe!.spec.podSelector.matchExpressions.map(({ key, values }: { key: string; values: string[] }) => [
        key,
        values[0],
      ]),
    );
    expect(job.spec.template.metadata?.labels).toMatchObject(selector);
    expect(operator!.spec.podSelector.matchLabels).not.toMatchObject(selector);
    expect(probe!.spec).toMatchObject({ policyTypes: ['Egress'], egress: [{}] });
  });

  const proxy = { allowedHosts: ['login.example'], httpsProxy: 'http://proxy.example:3128/' };
  const narrow = { to: [{ ipBlock: { cidr: '192.0.2.0/24' } }], ports: [{ port: 8443, protocol: 'TCP' }] };
  const open = (...ports: number[]) => [{ ports: ports.map((port) => ({ port, protocol: 'TCP' })) }];
  test.each([
    ['nothing without the values, as after --reuse-values', null, [], {}],
    [
      'the ports of the allowed hosts',
      { allowedHosts: ['a.example', '*.b.example:8443', 'c.example'] },
      open(443, 8443),
      { ISSUER_HOSTS: '["a.example","*.b.example:8443","c.example"]' },
    ],
    ['only the port of a proxy', proxy, open(3128), { HTTPS_PROXY: proxy.httpsProxy }],
    ['both when hosts bypass the proxy', { ...proxy, noProxy: '.svc' }, open(3128, 443), { NO_PROXY: '.svc' }],
    ['only issuerKeys.egress when it is set', { ...proxy, egress: [narrow] }, [narrow], {}],
  ])('egress for token issuers allows %s', async (_, values, rules, variables) => {
    const objects = await render({ args: ['--set-json', `issuerKeys=${JSON.stringify(values)}`] });
    const { egress } = objects.find(({ kind }) => kind === 'NetworkPolicy')!.spec;
    const { env } = objects.find(({ kind }) => kind === 'Deployment')!.spec.template.spec.containers[0];
    // The first three rules are for DNS and the API server, and the last is for sidecars.
    expect(egress.slice(3, -1)).toEqual(rules);
    for (const [name, value] of Object.entries(variables)) expect(env).toContainEqual({ name, value });
  });

  test('allows the API server as a Cilium entity when it is limited to address ranges', async () => {
    const cilium = ['--api-versions', 'cilium.io/v2/CiliumNetworkPolicy'];
    const ranges = ['--set-json', 'networkPolicy.apiServer.cidrs=["10.0.0.0/24"]'];
    const [policy] = await ofKind('CiliumNetworkPolicy', [...cilium, ...ranges]);
    const ports = ['443', '6443'].map((port) => ({ port, protocol: 'TCP' }));
    expect(policy!.spec.egress).toEqual([{ toEntities: ['kube-apiserver'], toPorts: [{ ports }] }]);
    expect(await ofKind('CiliumNetworkPolicy', ranges)).toEqual([]);
  });
});
