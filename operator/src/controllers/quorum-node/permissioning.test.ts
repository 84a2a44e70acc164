import type { PermissioningStatus } from '@quorum-operator/common/contracts/permissioning.ts';
import { describe, expect, it } from 'vitest';
import { PERMISSION_CONFIG } from '../../../test/quorum-node/permission-config.ts';
import {
  demoConsortium,
  identities,
  NOW,
  observe,
  observeServing,
  quorumNode,
} from '../../../test/quorum-node/testing.ts';
import { parseReport } from '../../domain/chain-data/report.ts';
import { gatewayConfig } from '../../domain/gateway/config.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { lostPermissions } from './adoption/decide.ts';
import { nodeStatefulSet } from './build/stateful-set.ts';
import { decide } from './decide.ts';
import type { NodeObservation } from './observation.ts';
import { gatewayPlanOf, parentOf, podPlanOf } from './plan.ts';
import { status, verdict } from './status.ts';

const declared = demoConsortium({ permissionConfig: PERMISSION_CONFIG });
const disabled = demoConsortium({ permissionConfig: { ...PERMISSION_CONFIG, permissionModel: 'disabled' } });
const adopting = (mode: string) => quorumNode({ adopt: { claimName: 'old', mode } });

const verdictOf = (observation: NodeObservation) => verdict(observation, decide(observation), { kind: 'none' });
const statusOf = (observation: NodeObservation) => status(observation, verdictOf(observation), NOW);
const reasonsOf = (observation: NodeObservation) =>
  ['Ready', 'PermissioningActive'].map((type) => getCondition(statusOf(observation).conditions, type)?.reason);
const podOf = (observation: NodeObservation) =>
  nodeStatefulSet(parentOf(observation), podPlanOf(observation, 'config')).spec.template.spec!;

describe('the pod', () => {
  it.each([
    ['a new node', quorumNode()],
    ['a copy', adopting('Copy')],
    ['a volume adopted in place', adopting('InPlace')],
  ])('gives %s the configuration, the read API and a gateway that waits for the contracts', (_, node) => {
    const observation = observe({ node, consortium: declared });
    const { initContainers, containers } = podOf(observation);
    expect(JSON.parse(initContainers!.at(-1)!.env!.at(-1)!.value!)).toEqual(PERMISSION_CONFIG);
    expect(containers[0]!.args!.join(' ')).toMatch(/--http\.api \S+,quorumPermission /);
    expect(gatewayConfig(parentOf(observation), gatewayPlanOf(observation)).permissioning?.declared).toBe(true);
  });

  it('hides a dollar sign from the kubelet', () => {
    const permissionConfig = { ...PERMISSION_CONFIG, nwAdminOrg: '$(PRIVATE_CONFIG)$$' };
    const { value } = podOf(observe({ consortium: demoConsortium({ permissionConfig }) }))
      .initContainers!.at(-1)!
      .env!.at(-1)!;
    expect(value).not.toContain('$');
    expect(JSON.parse(value!)).toEqual(permissionConfig);
  });

  it('stays the same when a ban is added to the list', () => {
    const withBans = (...disallowedNodes: string[]) =>
      podOf(observe({ consortium: demoConsortium({ disallowedNodes }) }));
    expect(withBans(`enode://${identities.bravo.publicKey}`)).toEqual(withBans());
  });
});

describe('the status', () => {
  it.each<[PermissioningStatus | undefined, number, string, string]>([
    [{ state: 'enforced' }, 3, 'Serving', 'ContractsEnforced'],
    [{ state: 'open' }, 3, 'Serving', 'PermissioningPending'],
    [{ state: 'loading' }, 3, 'PermissioningPending', 'PermissioningPending'],
    [{ state: 'loading', admitsAnyAddress: false }, 0, 'NodeNotPermitted', 'PermissioningPending'],
    [{ state: 'loading', admitsAnyAddress: true }, 0, 'NoPeers', 'PermissioningPending'],
    [undefined, 3, 'Serving', 'NotObserved'],
  ])('reports %j with %i peers as %s and %s', (permissioning, peers, ...expected) => {
    expect(reasonsOf(observeServing({ consortium: declared }, { permissioning, peers }))).toEqual(expected);
  });

  it.each([
    [false, true],
    [undefined, true],
    [true, false],
  ])('names the IP check unless the contracts rule it out (admitsAnyAddress %s)', (admitsAnyAddress, named) => {
    const permissioning = { state: 'loading', admitsAnyAddress } as const;
    const { message } = verdictOf(observeServing({ consortium: declared }, { permissioning, peers: 0 }));
    expect(message.includes('IP address')).toBe(named);
  });

  it('names the ban of a node without peers', () => {
    const consortium = demoConsortium({ disallowedNodes: [`enode://${identities.alpha.publicKey}`] });
    expect(reasonsOf(observeServing({ consortium }, { peers: 0 }))).toEqual(['NodeNotPermitted', undefined]);
  });
});

describe('a network that moved in place without declaring its contracts', () => {
  const moved = observeServing({ node: adopting('InPlace') }, { permissioning: { state: 'enforced' } });

  it('keeps running with a warning', () => {
    expect(gatewayPlanOf(moved).permissioning).toEqual({ declared: false });
    expect(reasonsOf(moved)).toEqual(['Serving', 'PermissioningUndeclared']);
    expect(reasonsOf(observeServing({ undeclaredPermissioning: true }))).toEqual([
      'Serving',
      'PermissioningUndeclared',
    ]);
  });

  it('starts no new node until the Consortium declares them', () => {
    expect(decide(observe({ undeclaredPermissioning: true }))).toMatchObject([
      { reason: 'PermissioningUndeclared', blocks: 'start' },
    ]);
    expect(decide(observe({ undeclaredPermissioning: true, consortium: declared }))).toEqual([]);
  });

  it('drops the warning when permissioning is disabled', () => {
    const node = { ...moved.node, status: statusOf(moved) };
    expect(reasonsOf({ ...moved, node, consortium: disabled, undeclaredPermissioning: true })).toEqual([
      'Serving',
      undefined,
    ]);
  });
});

it.each([
  ['permissions=contract', 'Copy', {}, 'spec.permissionConfig'],
  ['permissions=contract', 'Copy', declared.spec, undefined],
  ['permissions=contract', 'Copy', disabled.spec, undefined],
  ['permissions=contract', 'InPlace', {}, undefined],
  [`permissions=contract\ninterface=0x${'9'.repeat(40)}`, 'InPlace', declared.spec, 'interfaceAddress'],
  ['bans=yes', 'Copy', {}, 'spec.disallowedNodes'],
  ['bans=yes', 'Copy', { disallowedNodes: [] as string[] }, undefined],
  ['bans=yes', 'InPlace', {}, undefined],
] as const)('refuses adopted data only if permissions would be lost (%j, %s, case %#)', (lines, mode, spec, field) => {
  const problem = lostPermissions(parseReport(`state=read\n${lines}`)!, mode, spec);
  expect(problem).toEqual(field && expect.stringContaining(field));
});
