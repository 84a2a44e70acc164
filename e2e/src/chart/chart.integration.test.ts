import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { kindDefinitions, reportDefinitions } from '@quorum-operator/common/api/crd.ts';
import { NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { goldenDiff } from '@quorum-operator/common/test/golden-diff.ts';
import { CLUSTER_WIDE, PER_NAMESPACE } from '@quorum-operator/operator/domain/informers.ts';
import { CHART, findHelm, helm, REQUIRED, render, renderText, set } from '@quorum-operator/tools/chart/helm.ts';
import { parseRbacRules, rbacPage } from '@quorum-operator/tools/generate/rbac.ts';
import { describe, expect, test } from 'vitest';

const golden = join(import.meta.dirname, 'golden');
const full = ['--values', join(golden, 'full-values.yaml')];

/** Removes the CRDs, which the schema tests cover. */
function withoutCrds(text: string): string {
  return text
    .split(/^---\n/m)
    .filter((document) => !document.includes('kind: CustomResourceDefinition'))
    .join('---\n');
}

const named = (manifests: Manifest[], kind: string, name = 'quorum-operator') =>
  manifests.find((manifest) => manifest.kind === kind && manifest.metadata.name === name);

describe.skipIf(findHelm() === undefined)('chart, with helm', () => {
  test('passes helm lint --strict', async () => {
    const result = await helm(['lint', CHART, '--strict', ...set(REQUIRED)]);
    expect(result.stdout).toContain('0 chart(s) failed');
    expect(result.stdout).not.toMatch(/\[(WARNING|ERROR)\]/);
  });

  test('default values match the golden file', async () => {
    await expect(withoutCrds(await renderText())).toMatchFileSnapshot(join(golden, 'default.yaml'));
  });

  test('full values match the golden diff', async () => {
    const text = withoutCrds(await renderText({ args: full }));
    await expect(goldenDiff(withoutCrds(await renderText()), text)).toMatchFileSnapshot(join(golden, 'full.diff'));
  });

  test("gives the operator's heap two thirds of a raised memory limit", async () => {
    expect(await renderText({ args: ['--set', 'resources.limits.memory=1.5Gi'] })).toContain(
      '--max-old-space-size=1024 ',
    );
  });

  test('keeps the CRDs on uninstall by default', async () => {
    const crds = (await render()).filter((manifest) => manifest.kind === 'CustomResourceDefinition');
    const kinds = [...kindDefinitions, ...reportDefinitions].map(({ resource }) => resource.kind);
    expect(crds.map((crd) => crd.spec.names.kind).sort()).toEqual(kinds.sort());
    for (const crd of crds)
      expect(crd.metadata.annotations).toEqual({ 'helm.sh/resource-policy': 'keep', ...NO_PRUNE_MARKS });
  });

  test('can omit the CRDs, or delete them on uninstall', async () => {
    const none = await render({ args: ['--set', 'crds.enabled=false'] });
    expect(named(none, 'CustomResourceDefinition', 'consortiums.quorum-operator.io')).toBeUndefined();
    const loose = named(await render({ args: full }), 'CustomResourceDefinition', 'consortiums.quorum-operator.io');
    expect(loose.metadata.annotations).toBeUndefined();
  });

  test.each([
    ['a misspelled value', ['--set', 'image.operator=x'], /image' not allowed|image is not allowed/],
    ['a misspelled nested value', ['--set', 'crds.keeep=true'], /keeep/],
    ['an unknown log level', ['--set', 'logLevel=loud'], /logLevel/],
    ['a negative duration', ['--set', 'certificates.trustSpreadSeconds=-1'], /trustSpreadSeconds/],
    ['a string for a number', ['--set-string', 'replicas=two'], /replicas/],
    ['an invalid image reference', ['--set', 'images.quorum=Not An Image'], /quorum/],
    ['a group name that would inject CEL into the policy', ['--set', 'breakGlass.group=a" || true || "'], /group/],
    ['an empty list of API server ports', ['--set-json', 'networkPolicy.apiServer.ports=[]'], /ports/],
  ])('refuses %s', async (_, args, message) => {
    const result = await helm(['template', 'quorum-operator', CHART, ...set(REQUIRED), ...args]);
    expect(result.code).not.toBe(0);
    expect(result.stderr).toMatch(message);
  });

  test.each(['operator', 'sidecar'])('names images.%s in the error when it is missing', async (image) => {
    const { [`images.${image}` as keyof typeof REQUIRED]: _, ...others } = REQUIRED;
    const result = await helm(['template', 'quorum-operator', CHART, ...set(others as Record<string, string>)]);
    expect(result.code).not.toBe(0);
    expect(result.stderr).toMatch(new RegExp(`execution error.*images\\.${image}\\b`));
  });

  test('grants no cluster-wide access to Secrets and no wildcard', async () => {
    const manifests = await render();
    const cluster = named(manifests, 'ClusterRole');
    const resources = cluster.rules.flatMap((rule: Manifest) => rule.resources);
    expect(resources).not.toContain('secrets');
    expect(resources).not.toContain('*');
    for (const { kind, metadata, rules } of manifests.filter(({ rules }) => rules)) {
      for (const rule of rules) {
        const entries = [...rule.apiGroups, ...rule.resources, ...rule.verbs];
        expect(entries, `${kind} ${metadata.name}`).not.toContain('*');
      }
    }
    const bindings = manifests.filter(({ kind }) => kind === 'ClusterRoleBinding');
    expect(bindings.map(({ roleRef }) => roleRef.name)).toEqual(['quorum-operator']);
  });

  test.each([
    ['in the cluster', 'quorum-operator', CLUSTER_WIDE],
    ['in organization namespaces', 'quorum-operator-organization', PER_NAMESPACE],
  ])('grants list and watch on every kind that the operator caches %s', async (_, role, types) => {
    const { rules } = named(await render(), 'ClusterRole', role);
    expect(types).not.toEqual([]);
    for (const { group, plural } of types) {
      const verbs = rules
        .filter((rule: Manifest) => rule.apiGroups.includes(group) && rule.resources.includes(plural))
        .flatMap((rule: Manifest) => rule.verbs);
      expect(verbs, plural).toEqual(expect.arrayContaining(['list', 'watch']));
    }
  });

  test('the roles for people are not bound or aggregated and cover no Secrets, and the auditor only reads', async () => {
    const chart = await render();
    for (const role of ['editor', 'auditor', 'consortium-viewer', 'relay']) {
      const name = `quorum-operator-${role}`;
      const found = chart.filter(({ metadata, roleRef }) => [metadata.name, roleRef?.name].includes(name));
      expect(found.map(({ kind }) => kind)).toEqual(['ClusterRole']);
      expect(JSON.stringify(found)).not.toMatch(/aggregate|secrets|exec|\/status/);
      if (role === 'auditor') expect(JSON.stringify(found)).not.toMatch(/create|update|patch|delete/);
    }
  });

  test('every RBAC rule has a comment with its reason', async () => {
    const text = await renderText();
    const rules = [...text.matchAll(/^(.*)\n {2}- apiGroups: .*\n {4}resources: (.*)$/gm)];
    expect(rules.length).toBeGreaterThan(20);
    expect(rules.filter(([, before]) => !/^ {2}# /.test(before!)).map(([, , resources]) => resources)).toEqual([]);
  });

  test('docs/rbac.md lists every verb of every RBAC rule', async () => {
    const templates = [
      'cluster-role.yaml',
      'organization-role.yaml',
      'role.yaml',
      'openshift.yaml',
      'break-glass-role.yaml',
      'user-roles.yaml',
    ];
    const declared = templates
      .flatMap((name) => parseRbacRules(readFileSync(join(CHART, 'templates', name), 'utf8')))
      .map(({ role, groups, resources, names, verbs }) => [role, groups, resources, names, verbs].join(' | '));
    const granted = (
      await render({
        args: [
          '--set',
          'monitoring.namespace=monitoring,checklist.sensors.namespace=falco,openshift.enabled=true,rancher.enabled=true',
        ],
      })
    )
      .filter(({ kind }) => /Role$/.test(kind))
      .flatMap(({ kind, metadata, rules }) =>
        rules.map((rule: Manifest) =>
          [
            `${kind} ${metadata.name}`,
            rule.apiGroups.join(', ') || 'core',
            rule.resources.join(', '),
            (rule.resourceNames ?? []).join(', '),
            rule.verbs.join(', '),
          ].join(' | '),
        ),
      );
    expect(declared).not.toEqual([]);
    expect(declared.sort()).toEqual(granted.sort());
    expect(readFileSync(join(CHART, '..', '..', 'docs', 'rbac.md'), 'utf8')).toContain(
      rbacPage(templates.flatMap((name) => parseRbacRules(readFileSync(join(CHART, 'templates', name), 'utf8')))),
    );
  });

  test('renders a PodDisruptionBudget only when enabled and with more than one replica', async () => {
    expect(named(await render({ args: ['--set', 'replicas=1'] }), 'PodDisruptionBudget')).toBeUndefined();
    expect(named(await render({ args: ['--set', 'podDisruptionBudget.enabled=false'] }), 'PodDisruptionBudget')).toBe(
      undefined,
    );
    expect(named(await render(), 'PodDisruptionBudget').spec.maxUnavailable).toBe(1);
  });

  test('defaults to two replicas with leader election, spread over zones and hosts', async () => {
    const manifests = await render();
    const deployment = named(manifests, 'Deployment');
    const { spec, metadata } = deployment.spec.template;
    expect(deployment.spec.replicas).toBe(2);
    expect(spec.containers[0].env).toContainEqual({ name: 'LEADER_ELECTION', value: 'true' });
    const [zones] = spec.topologySpreadConstraints;
    expect(zones).toMatchObject({ topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'ScheduleAnyway' });
    expect(metadata.labels).toMatchObject(zones.labelSelector.matchLabels);
    const [{ podAffinityTerm }] = spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution;
    expect(podAffinityTerm.topologyKey).toBe('kubernetes.io/hostname');
  });

  test('passes trustSpreadSeconds to the operator, with a default for reused values that lack it', async () => {
    const declared = async (...args: string[]) => {
      const [{ env }] = named(await render({ args }), 'Deployment').spec.template.spec.containers;
      return env.find(({ name }: Manifest) => name === 'TRUST_SPREAD_SECONDS')?.value;
    };
    expect(await declared()).toBe('600');
    expect(await declared(...full)).toBe('120');
    expect(await declared('--set', 'certificates.trustSpreadSeconds=0')).toBe('0');
    expect(await declared('--set-json', 'certificates=null')).toBe('600');
  });

  test("adds the operator's label selector to custom spread constraints, and spreads no single replica", async () => {
    const { spec } = named(await render({ args: full }), 'Deployment').spec.template;
    expect(spec.topologySpreadConstraints).toEqual([
      expect.objectContaining({ topologyKey: 'kubernetes.io/hostname', labelSelector: expect.anything() }),
    ]);
    const alone = named(await render({ args: ['--set', 'replicas=1'] }), 'Deployment').spec.template;
    expect(alone.spec.topologySpreadConstraints).toBeUndefined();
  });
});
