/** Builds install.yaml with the real `kubectl kustomize` and the files of docs/gitops.md. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { VERSION } from '@quorum-operator/common/test/programs/version.ts';
import { installationProblems, missedImages } from '@quorum-operator/operator/base/installation.ts';
import { INSTALL_YAML } from '@quorum-operator/tools/generate/install-yaml.ts';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { grantName, grantsOf } from '../rbac/grants.ts';

const page = readFileSync(join(repository, 'docs', 'gitops.md'), 'utf8');
const documented = (file: string): string => page.split(`# ${file}\n`)[1]!.split('```')[0]!;
// The CRDs take most of the time, and name no namespace.
const original = readFileSync(INSTALL_YAML, 'utf8')
  .split(/^---\n/m)
  .filter((text) => !/^kind: CustomResourceDefinition$/m.test(text))
  .join('---\n');
const parseAll = (text: string): Manifest[] => text.split(/^---\n/m).flatMap((one) => parse(one) ?? []);
const find = (all: Manifest[], kind: string): Manifest => all.find((one) => one.kind === kind);

async function build(settings: object, manifests: string = original): Promise<Manifest[]> {
  const { kubectl } = await ensurePrograms(['kubectl'], () => {});
  const folder = mkdtempSync(join(tmpdir(), 'kustomize-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'install.yaml'), manifests);
  writeFileSync(join(folder, 'image-variables.yaml'), documented('image-variables.yaml'));
  writeFileSync(
    join(folder, 'kustomization.yaml'),
    JSON.stringify({ ...parse(documented('kustomization.yaml')), ...settings }),
  );
  return parseAll((await run(kubectl, ['kustomize', folder])).stdout);
}

/** Resolves the operator's variables as the kubelet does. */
function environmentOf(all: Manifest[]): Record<string, string> {
  const { metadata, spec } = find(all, 'Deployment');
  const pod = { metadata: { ...metadata, ...spec.template.metadata }, spec: spec.template.spec };
  const field = (path: string): string => {
    const [dotted = '', key] = path.split(/\['|'\]/);
    return [...dotted.split('.'), ...(key ? [key] : [])].reduce((value: Manifest, name) => value[name], pod);
  };
  return Object.fromEntries(
    pod.spec.containers[0].env.map(({ name, value, valueFrom }: Manifest) => [
      name,
      value ?? field(valueFrom.fieldRef.fieldPath),
    ]),
  );
}

test('images, labels and the same namespace change the sidecar, and keep permissions and egress', async () => {
  const [before, after] = [
    parseAll(original),
    await build({ namespace: 'quorum-system', commonLabels: { team: 'ledger' } }),
  ];
  expect(environmentOf(after)).toEqual({
    ...environmentOf(before),
    SIDECAR_IMAGE: `mirror.example/signer-sidecar:${VERSION}`,
  });
  expect(installationProblems(environmentOf(after))).toEqual([]);
  expect(missedImages(environmentOf(after), find(after, 'PodTemplate'))).toEqual([]);
  expect(find(after, 'NetworkPolicy').spec.egress).toEqual(find(before, 'NetworkPolicy').spec.egress);
  const grants = (all: Manifest[]): string[] =>
    grantsOf(all, { namespace: 'quorum-system', name: 'quorum-operator' }, 'quorum-operator-organization').map(
      grantName,
    );
  // Roles leave their namespace, so only a ClusterRole can grant a permission in namespace default.
  expect(grants(after)).toEqual(
    expect.arrayContaining(grants(before).map((name) => name.replace(/^default:/, 'cluster:'))),
  );
});

test('another namespace is accepted once it is replaced in the text', async () => {
  const all = await build({ namespace: 'ledger' }, original.replaceAll('quorum-system', 'ledger'));
  expect(installationProblems(environmentOf(all))).toEqual([]);
});

test.for<[object, string]>([
  [{ namePrefix: 'team-' }, 'team-quorum-operator'],
  [{ configurations: [] }, 'SIDECAR_IMAGE'],
  [{ commonLabels: { 'app.kubernetes.io/name': 'ledger' } }, 'commonLabels'],
  [{ commonLabels: { 'app.kubernetes.io/component': 'ledger' } }, 'commonLabels'],
])('%j is refused with its cause', async ([settings, cause]) => {
  expect(installationProblems(environmentOf(await build(settings)))).toEqual([expect.stringContaining(cause)]);
});

test('in another namespace, the operator exits with both names before it connects', async () => {
  const env = { ...environmentOf(await build({ namespace: 'ledger' })), KUBECONFIG: '/dev/null' };
  const { code, stdout, stderr } = await run(process.execPath, [join(repository, 'operator/src/main.ts')], {
    env,
    allowFailure: true,
  });
  expect(code).toBe(1);
  expect(stdout + stderr).toMatch(/namespace ledger.*quorum-system/);
});

const release = original.replaceAll('registry.example', 'release.example').replaceAll('quorum-system', 'default');
const sidecar = { name: 'release.example/quorum-operator/signer-sidecar', newName: 'mirror.example/sidecar' };

test.for<[{ name: string; [change: string]: string }, string[]]>([
  [sidecar, ['SIDECAR_IMAGE']],
  [{ name: 'docker.io/quorumengineering/tessera', newTag: '25' }, ['DEFAULT_TESSERA_IMAGE']],
  [{ name: 'release.example/quorum-operator/operator', newTag: 'fix' }, []],
])("%j without the configuration misses %j in a release's manifest", async ([image, variables]) => {
  const all = await build({ configurations: [], images: [image] }, release);
  const [env, template] = [environmentOf(all), find(all, 'PodTemplate')];
  expect(missedImages(env, template)).toEqual(variables.map((name) => expect.stringContaining(name)));
  const patched = Object.fromEntries(variables.map((name) => [name, 'patched.example/image:1']));
  expect(missedImages({ ...env, ...patched }, template)).toEqual([]);
});

test('a missed image stops the operator of a first installation, and is refused from then on', async () => {
  const { kubectl } = await ensurePrograms(['kubectl'], () => {});
  const { kubeconfig } = apiServer();
  // Other tests apply install.yaml to this API server, so the objects get a name of their own.
  const manifests = release.replaceAll('quorum-operator-images', 'kustomize-test');
  const missed = await build({ configurations: [], images: [sidecar] }, manifests);
  const apply = (all: Manifest[], kinds: RegExp, ...flags: string[]) => {
    const items = all.filter(({ kind, metadata }) => metadata.name === 'kustomize-test' && kinds.test(kind));
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    const args = ['--kubeconfig', kubeconfig, 'apply', '--server-side', '-f', '-', ...flags];
    return run(kubectl, args, { input, allowFailure: true });
  };

  expect(await apply(missed, /PodTemplate/)).toMatchObject({ code: 0 });
  const env = { ...environmentOf(missed), KUBECONFIG: kubeconfig };
  const options = { env, allowFailure: true, timeoutMs: 50_000 };
  const { code, stdout, stderr } = await run(process.execPath, [join(repository, 'operator/src/main.ts')], options);
  expect(stdout + stderr).toMatch(/SIDECAR_IMAGE.*mirror\.example\/sidecar/);
  expect(code).toBe(1);

  expect(await apply(missed, /AdmissionPolicy/)).toMatchObject({ code: 0 });
  await expect
    .poll(() => apply(missed, /PodTemplate/, '--dry-run=server'))
    .toMatchObject({ code: 1, stderr: expect.stringContaining('SIDECAR_IMAGE') });
  expect(await apply(await build({ images: [sidecar] }, manifests), /PodTemplate/)).toMatchObject({ code: 0 });
}, 120_000);

test('an installation with only the namespace, service account and sidecar image is accepted', () => {
  expect(
    installationProblems({ OPERATOR_NAMESPACE: 'ledger', OPERATOR_SERVICE_ACCOUNT: 'own', SIDECAR_IMAGE: 'sidecar:1' }),
  ).toEqual([]);
});
