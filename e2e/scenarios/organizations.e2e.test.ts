/** Runs the commands of docs/organizations.md on a network with one validator. */
import { readFile } from 'node:fs/promises';
import { delimiter, dirname } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { EXAMPLE } from '@quorum-operator/tools/demo/install.ts';
import { applyExample } from '@quorum-operator/tools/demo/network.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { commandsUnder } from '../src/docs/page.ts';
import { shell } from '../src/docs/quick-start.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';

async function oneValidator(): Promise<object[]> {
  const changes: Record<string, object> = {
    demo: { validators: [{ organization: 'charlie', node: 'charlie-validator' }] },
    'charlie-validator': {},
  };
  return parseAllDocuments(await readFile(EXAMPLE, 'utf8'))
    .map((document) => document.toJS())
    .filter(({ kind, metadata }) => kind === 'Namespace' || metadata.name in changes)
    .map((manifest) => ({ ...manifest, spec: { ...manifest.spec, ...changes[manifest.metadata.name] } }));
}

describe.skipIf(!runsSlowScenarios())(
  'an organization with only a member (QUORUM_NIGHTLY=1, or its file is named)',
  { timeout: 600_000 },
  () => {
    const VALIDATOR = ['quorumnode/charlie-validator', '-n', 'demo-charlie'];
    const VALIDATOR_POD = ['pod/charlie-validator-0', '-n', 'demo-charlie'];
    const MEMBER = ['quorumnode/echo-member', '-n', 'demo-echo'];
    const SLOWLY = { timeout: 180_000, interval: 1000 };
    let cluster: Cluster;
    let validatorPod: string;
    let nodeId: string;

    const follow = async (heading: string) => {
      const { kubectl } = await ensurePrograms(['kubectl'], () => undefined);
      const PATH = [dirname(kubectl), process.env.PATH].join(delimiter);
      await shell(commandsUnder('organizations.md', heading), { ...process.env, PATH, KUBECONFIG: cluster.kubeconfig });
    };
    const field = async (object: string[], path: string) =>
      getField(cluster, [...object, '--ignore-not-found'], `{${path}}`);
    const ready = () => field(['consortium/demo'], '.status.conditions[?(@.type=="Ready")].status');
    const peerLists = () => field(['configmaps', '-n', 'demo-charlie'], '.items[*].data');

    beforeAll(async () => {
      ({ cluster } = await openSharedCluster());
      await removeNetworks(cluster);
      await applyExample(cluster, await oneValidator());
      await vi.waitUntil(async () => (await ready()) === 'True', SLOWLY);
      validatorPod = await field(VALIDATOR_POD, '.metadata.uid');
    });
    afterAll(() => cluster && removeNetworks(cluster));

    test('joins as a peer of the validator', async () => {
      await follow('Add an organization');
      nodeId = /^enode:\/\/(\w+)@/.exec(await field(MEMBER, '.status.enode'))![1]!;
      await expect.poll(() => field(VALIDATOR, '.status.peers'), SLOWLY).toBe('1');
      expect(await peerLists()).toContain(nodeId);
    });

    test('leaves the peer lists, and returns with the same identity', async () => {
      await follow('Remove an organization');
      await expect.poll(() => field(VALIDATOR, '.status.peers'), SLOWLY).toBe('0');
      await expect.poll(peerLists, SLOWLY).not.toContain(nodeId);
      await follow('Add an organization');
      expect(await field(MEMBER, '.status.enode')).toContain(nodeId);
    });

    test('loses its namespace for good, while the network stays Ready without a restart', async () => {
      await follow('Remove an organization');
      await follow('Delete its keys and data');
      await expect.poll(ready, SLOWLY).toBe('True');
      expect(await field(['namespace/demo-echo'], '.metadata.name')).toBe('');
      expect(await field(VALIDATOR_POD, '.metadata.uid')).toBe(validatorPod);
    });
  },
);
