import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  type PodSettings,
  RESERVED_ANNOTATIONS,
  RESERVED_LABELS,
  reservedPattern,
} from '@quorum-operator/common/api/pod.ts';
import type { Deployment } from '@quorum-operator/common/kube/manifests.ts';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { readConfig } from '@quorum-operator/operator/base/config.ts';
import { withPodSettings } from '@quorum-operator/operator/domain/workload/pod-template/pod-settings.ts';
import { CHART, findHelm, render } from '@quorum-operator/tools/chart/helm.ts';
import { describe, expect, test } from 'vitest';

const podDefaults: PodSettings = {
  labels: { team: 'ledger', tier: 'default', 'app.kubernetes.io/component': 'ledger' },
  annotations: { 'example.com/note': '$(OPERATOR_NAMESPACE) costs $$' },
  nodeSelector: { pool: 'ledger' },
  tolerations: [{ key: 'ledger', operator: 'Exists' }],
  topologySpreadConstraints: [{ topologyKey: 'rack', maxSkew: 1, whenUnsatisfiable: 'ScheduleAnyway' }],
  priorityClassName: 'ledger',
  imagePullSecrets: [{ name: 'registry' }],
};
const logging = { export: { enabled: true, logsClaim: 'logs', backupClaim: 'backups', keySecret: 'seal' } };

async function templates(values: object): Promise<Record<string, Manifest>> {
  const args = Object.entries({ logging, ...values }).flatMap(([key, value]) => [
    '--set-json',
    `${key}=${JSON.stringify(value)}`,
  ]);
  return Object.fromEntries(
    (await render({ args })).flatMap(({ kind, spec }) => {
      const template = (spec?.jobTemplate?.spec ?? spec)?.template;
      return template ? [[kind, template]] : [];
    }),
  );
}

describe.skipIf(findHelm() === undefined)('pod settings of the chart, with helm', () => {
  test("applies podDefaults to the chart's pods as the operator does to its pods", async () => {
    const all = await templates({ podDefaults });
    expect(Object.keys(all).sort()).toEqual(['CronJob', 'Deployment']);
    for (const [kind, template] of Object.entries(all)) {
      const own: Record<string, string> = kind === 'Deployment' ? { 'app.kubernetes.io/component': 'operator' } : {};
      const bare = partial<Deployment>({
        metadata: { name: kind },
        spec: { template: { metadata: { labels: own } } },
      });
      expect(template).toMatchObject(withPodSettings(bare, podDefaults).spec.template);
      expect(template.metadata.labels).toMatchObject(
        template.spec.topologySpreadConstraints[0].labelSelector.matchLabels,
      );
    }
  });

  test('passes the values to the operator without a `$` that the kubelet would expand', async () => {
    const dns = [{ to: [{ ipBlock: { cidr: '10.0.0.53/32' } }] }];
    const { Deployment } = await templates({
      podDefaults,
      clusterDomain: 'corp.example',
      openshift: { enabled: true },
      podDisruptionBudget: { omitZero: true },
      networkPolicy: { dns },
    });
    const env = Object.fromEntries(
      Deployment.spec.containers[0].env.map(({ name, value = 'x' }: Manifest) => [name, value]),
    );
    expect(env.POD_DEFAULTS).not.toContain('$');
    expect(readConfig(env)).toMatchObject({
      podDefaults,
      clusterDomain: 'corp.example',
      openshift: true,
      omitZeroBudgets: true,
      dnsRules: dns,
    });
  });

  test("top-level values override podDefaults for the operator's pods", async () => {
    const { Deployment, CronJob } = await templates({
      podDefaults,
      podLabels: { tier: 'own' },
      podAnnotations: { 'sidecar.istio.io/inject': 'true' },
      nodeSelector: { pool: 'system' },
      priorityClassName: 'system',
      imagePullSecrets: [{ name: 'own' }, { name: 'registry' }],
    });
    const imagePullSecrets = [{ name: 'registry' }, { name: 'own' }];
    expect(Deployment.metadata.labels).toMatchObject({ team: 'ledger', tier: 'own' });
    expect(Deployment.metadata.labels['sidecar.istio.io/inject']).toBeUndefined();
    expect(Deployment.spec).toMatchObject({
      nodeSelector: { pool: 'system' },
      priorityClassName: 'system',
      imagePullSecrets,
    });
    expect(CronJob.spec).toMatchObject({ nodeSelector: { pool: 'ledger' }, imagePullSecrets });
  });

  test('renders with reused values that lack optional keys', async () => {
    const { Deployment } = await templates({ podDefaults: null, openshift: null, clusterDomain: null });
    expect(JSON.stringify(Deployment)).not.toMatch(/POD_DEFAULTS|OPENSHIFT|CLUSTER_DOMAIN|OMIT_ZERO_BUDGETS/);
  });

  test('gives the operator ten minutes to start, also if the startup probe is skipped', async () => {
    const { startupProbe, livenessProbe } = (await templates({})).Deployment.spec.containers[0];
    expect(startupProbe.httpGet).toEqual(livenessProbe.httpGet);
    expect(startupProbe.periodSeconds * startupProbe.failureThreshold).toBe(600);
    const { initialDelaySeconds, periodSeconds, failureThreshold } = livenessProbe;
    expect(initialDelaySeconds + periodSeconds * (failureThreshold - 1)).toBe(600);
  });

  test('reserved keys are refused by the same patterns as in spec.pod', async () => {
    const helpers = readFileSync(join(CHART, 'templates/_helpers.tpl'), 'utf8');
    expect(helpers).toContain(
      `"labels" "${reservedPattern(RESERVED_LABELS)}" "annotations" "${reservedPattern(RESERVED_ANNOTATIONS)}"`,
    );
    await expect(templates({ podDefaults: { labels: { 'job-name': 'x' } } })).rejects.toThrow(
      /podDefaults\.labels .*job-name/,
    );
  });
});
