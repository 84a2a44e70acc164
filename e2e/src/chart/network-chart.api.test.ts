/** Runs Helm against the whole operator and its admission policies. Pods stay Pending, so no vote can succeed. */
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { ControlPlane } from '@quorum-operator/operator/test/model/control-plane.ts';
import { DIGEST } from '@quorum-operator/operator/test/model/platform.ts';
import { findHelm, helm } from '@quorum-operator/tools/chart/helm.ts';
import { helmNetwork, renderNetworkText } from '@quorum-operator/tools/chart/network.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Values } from '../docs/network-values.ts';
import { FORMER_MANIFESTS, takeOverValues } from './former-templates.ts';

const SOON = { timeout: 60_000, interval: 500 };
const BANKS = ['alpha', 'bravo', 'charlie'];

function banks(names: readonly string[]): Values {
  return {
    name: 'banks',
    consortium: { environment: 'Development', chainId: 83220 },
    defaults: { validators: { validator: {} }, tessera: {} },
    organizations: Object.fromEntries(names.map((name) => [name, {}])),
  };
}

describe.skipIf(findHelm() === undefined)('the network chart in a cluster, with helm', { timeout: 180_000 }, () => {
  const plane = new ControlPlane(repository);
  let program: string;

  const kubectl = async (command: string, input?: string) =>
    (await run(program, [...command.split(' '), '--kubeconfig', plane.kubeconfig], { input })).stdout;
  const items = async (kinds: string, consortium: string): Promise<Manifest[]> =>
    JSON.parse(await kubectl(`get ${kinds} -A -o json`)).items.filter(({ metadata }: Manifest) =>
      (metadata.namespace ?? metadata.name).startsWith(consortium),
    );
  const upgrade = (values: Values, ...flags: string[]) =>
    helmNetwork(['upgrade', '--install', values.name, '--kubeconfig', plane.kubeconfig, ...flags], values);
  const succeeds = async (result: ReturnType<typeof helm>) => {
    const { code, stderr } = await result;
    expect(code, stderr).toBe(0);
  };
  const release = (...args: string[]) => succeeds(helm([...args, '--kubeconfig', plane.kubeconfig]));
  const namespacesOf = async (kind: string) => (await items(kind, 'banks')).map(({ metadata }) => metadata.namespace);
  const untilRunning = (names: readonly string[]) =>
    expect
      .poll(() => namespacesOf('statefulsets'), SOON)
      .toEqual(names.flatMap((name) => Array(2).fill(`banks-${name}`)));
  const keysAndVolumes = async () =>
    (await items('namespaces,secrets,pvc', 'banks'))
      .filter(({ kind, metadata }) => kind !== 'Secret' || /(-nodekey|-key|organization-ca)$/.test(metadata.name))
      .map(({ metadata: { name, uid, deletionTimestamp }, data }) => ({ name, uid, deletionTimestamp, data }));
  const genesis = () => kubectl('get configmap banks-genesis -n banks-alpha -o jsonpath={.data}');

  beforeAll(async () => {
    plane.operatorEnvironment = { SIDECAR_IMAGE: `test.local/sidecar@sha256:${DIGEST}` };
    await plane.start();
    program = (await ensurePrograms(['kubectl'], () => undefined)).kubectl;
  }, 300_000);
  afterAll(() => plane.stop());

  test('a removed entry, a rollback, an uninstall and a new installation keep every key, volume and the genesis', async () => {
    await succeeds(upgrade(banks(BANKS)));
    await untilRunning(BANKS);
    await expect.poll(() => namespacesOf('pvc'), SOON).toHaveLength(6);
    const [kept, first] = [await keysAndVolumes(), await genesis()];
    expect(kept).toHaveLength(3 * 6);

    await succeeds(upgrade(banks(['charlie', 'alpha'])));
    await untilRunning(['alpha', 'charlie']);
    await release('rollback', 'banks');
    await untilRunning(BANKS);

    const before = plane.writes().length;
    await release('uninstall', 'banks', '--wait');
    await untilRunning([]);
    // Validators that go before their Consortium would be voted out.
    const deleted = plane
      .writes()
      .slice(before)
      .filter(({ verb, userAgent }) => verb === 'delete' && /helm/i.test(userAgent));
    expect(deleted[0]).toMatchObject({ resource: 'consortiums' });

    await succeeds(upgrade(banks(BANKS)));
    await untilRunning(BANKS);
    expect(await keysAndVolumes()).toEqual(kept);
    expect(await genesis()).toBe(first);
  });

  test('a removed validator that has run waits for its vote, and the chart refuses to bring it back meanwhile', async () => {
    const node = 'quorumnode/validator -n banks-charlie';
    await kubectl(`patch ${node} --subresource=status --type=merge -p {"status":{"validator":true}}`);
    await succeeds(upgrade(banks(['alpha', 'bravo'])));
    const reason = () => kubectl(`get ${node} -o jsonpath={.status.conditions[?(@.type=="Ready")].reason}`);
    await expect.poll(reason, SOON).toBe('VotersUnreachable');
    expect(await upgrade(banks(BANKS))).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('banks-charlie/validator'),
    });
  });

  test('takes over a network from the former templates, and changes no spec', async () => {
    await kubectl(`apply -f ${FORMER_MANIFESTS}`);
    const values = await takeOverValues();
    const state = async () =>
      (await items('consortiums,quorumnodes,tesseranodes,hsmsigners,quorumbackups', 'demo'))
        .filter(({ spec }) => !['charlie', 'delta'].includes(spec.organization))
        .map(({ metadata: { uid, generation }, spec }) => ({ uid, generation, spec }));
    const before = await state();
    expect(before).toHaveLength(9);
    await kubectl('apply --dry-run=server -f -', await renderNetworkText(values));
    expect(await upgrade(values)).toMatchObject({ code: 1, stderr: expect.stringContaining('ownership') });
    await succeeds(upgrade(values, '--take-ownership'));
    await succeeds(upgrade(values));
    expect(await state()).toEqual(before);
  });

  test('adopting a node changes no pod template', async () => {
    const values = { ...banks(['alpha']), name: 'plain' };
    await kubectl('apply -f -', await renderNetworkText(values));
    const templates = async () => (await items('statefulsets', 'plain')).map(({ spec }) => spec.template);
    await expect.poll(templates, SOON).toHaveLength(2);
    const before = await templates();
    await succeeds(upgrade(values, '--take-ownership'));
    // A change that needs no restart shows when the operator has reconciled the adopted node.
    await kubectl(
      'patch quorumnode validator -n plain-alpha --type=merge -p {"spec":{"rollout":{"onFailure":"RollBack"}}}',
    );
    await kubectl(
      'wait quorumnode/validator -n plain-alpha --for=jsonpath={.status.conditions[0].observedGeneration}=2',
    );
    expect(await templates()).toEqual(before);
  });
});
