import { expect, it } from 'vitest';
import { injectFault } from '../../../test/checklist/faults-testing.ts';
import { storedReport, withPolicies } from '../../../test/checklist/network-testing.ts';
import { NOW, passingObservations } from '../../../test/checklist/testing.ts';
import { listenerConfig } from '../../domain/gateway/external-listener.ts';
import type { Verdict } from './control.ts';
import { declaredListeners } from './controls/gateway-exposure.ts';
import { CONTROLS } from './controls/index.ts';
import { evaluate } from './evaluate.ts';
import type { Observations } from './observations.ts';
import { parseMetrics } from './observe/metrics-text.ts';
import { targetsOf } from './probes/ingress-probe.ts';

const behind = (proxy: object) => ({ type: 'Proxy', proxy: { clientAddress: 'ProxyProtocol', ...proxy } });
const TRAEFIK = behind({ pods: [{ namespace: 'traefik' }] });

/** A network whose first node serves the exposure of its signer. */
function exposed(change: object = {}, validDays = 60): Observations {
  const observed = structuredClone(passingObservations());
  const node = observed.nodes[0]!;
  const exposure = { type: 'LoadBalancer', hosts: ['signer.example'], sourceRanges: ['203.0.113.0/24'], ...change };
  Object.assign(observed.signers[0]!.declared.spec.rpc, { exposure: structuredClone(exposure) });
  node.declared.spec.signerRef = { name: 'alpha-signer' };
  const listener = declaredListeners(node, observed)[0]!;
  const { port } = listener;
  const expiry = validDays && NOW.getTime() / 1000 + validDays * 86_400;
  Object.assign(node, {
    external: { at: NOW, value: [listenerConfig(listener)] },
    metrics: {
      at: NOW,
      value: parseMetrics(`quorum_door_external_certificate_expiry_timestamp_seconds{port="${port}"} ${expiry}`),
    },
  });
  injectFault(node, { path: 'evidence.listening', value: `+ {"address":"::","port":${port},"uid":10003}` });
  injectFault(node, { path: 'ingressProbe.tries', value: `+ {"what":"proxy","port":${port},"outcome":"filtered"}` });
  return observed;
}

function verdictOf(observed: Observations, id = 'host.rpc-firewall', name = observed.nodes[0]!.name): Verdict {
  return evaluate(
    observed,
    CONTROLS.filter((control) => control.id === id),
  ).find((row) => row.name === name)!.verdict;
}

const failure = (reason: RegExp) => ({ verdict: 'Fail', reason: expect.stringMatching(reason) });

it('the firewall control lists the ranges and hosts', () => {
  expect(verdictOf(exposed())).toMatchObject({
    verdict: 'Pass',
    evidence: expect.stringContaining('203.0.113.0/24 to signer.example'),
  });
});

it('a Pass behind a proxy depends on the proxy, which the report names', () => {
  expect(verdictOf(exposed(TRAEFIK))).toMatchObject({
    verdict: 'Pass',
    reason: expect.stringContaining('if the proxy'),
  });
  const { clients, connections } = storedReport(withPolicies(exposed(TRAEFIK))).network!.organizations[0]!;
  expect(clients).toContainEqual({
    pods: expect.stringMatching(/203\.0\.113\.0\/24.*traefik/),
    resources: ['alpha-signer'],
  });
  expect(connections).toContainEqual(expect.objectContaining({ role: 'listed proxies', ports: ['8447/TCP'] }));
});

it.each([
  [['0.0.0.0/0']],
  [['10.1.2.3/0']],
  [['0.0.0.0/1', '128.0.0.0/1']],
  [['0.0.0.0/1', '128.0.0.0/2', '192.0.0.0/3']],
  [['203.0.113.0/24', '::/0']],
  [['::/1', '8000::/1']],
  [['2000::/4', '3000::/4']],
])('the ranges %j fail, with or without a proxy', (sourceRanges) => {
  for (const route of [{}, TRAEFIK])
    expect(verdictOf(exposed({ ...route, sourceRanges }))).toMatchObject(failure(/every address/));
});

it('a signer Deployment fails in its own row', () => {
  const observed = exposed({ sourceRanges: ['::/0'] });
  observed.signers[0]!.declared.spec.placement = 'Deployment';
  expect(verdictOf(observed, 'host.rpc-firewall', 'alpha-signer')).toMatchObject(failure(/every address/));
  expect(verdictOf(observed).verdict).toBe('Pass');
});

it.each([
  [['10.9.0.0/28'], { verdict: 'Pass' }],
  [['10.0.0.0/16'], failure(/pod network/)],
  [['::/1'], failure(/every address/)],
])('checks the proxy ranges %j', (cidrs, expected) => {
  expect(verdictOf(exposed(behind({ cidrs })))).toMatchObject(expected);
});

it.each([
  ['signers.0.declared.spec.rpc.exposure.sourceRanges', '["203.0.113.0/25"]', /accepts 203\.0\.113\.0\/24/],
  ['nodes.0.external.0.proxies.clientAddress', '"XForwardedFor"', /accepts XForwardedFor/],
  ['nodes.0.external.0.listen.port', '8444', /undeclared port/],
  ['nodes.0.ingressProbe.tries.3.outcome', '"open"', /reaches port 8447/],
  ['nodes.0.ingressProbe.tries.3.port', '8443', /not tested/],
])('fails behind a proxy if %s is %s', (path, value, reason) => {
  const observed = exposed(TRAEFIK);
  injectFault(observed, { path, value });
  expect(verdictOf(observed)).toMatchObject(failure(reason));
});

it('the ingress probe tests only an external port that no range could open to it', () => {
  const probed = (change: object) =>
    new Set(
      targetsOf(exposed(change))
        .map(({ port }) => port)
        .filter((port) => port > 8443 && port < 8448),
    );
  expect([TRAEFIK, {}, behind({ cidrs: ['10.0.0.0/8'] })].map((change) => [...probed(change)])).toEqual([
    [8447],
    [],
    [],
  ]);
});

it.each([
  [60, { verdict: 'Pass' }],
  [2, failure(/external port expires/)],
  [0, failure(/no certificate/)],
])('the TLS control checks an external certificate with %i days left', (days, expected) => {
  expect(verdictOf(exposed({}, days), 'client.tls')).toMatchObject(expected);
});
