import { type QuorumBackup, quorumBackupSpec } from '@quorum-operator/common/api/backup.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { Job, NetworkPolicy, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { JOBS, NETWORKPOLICIES, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { CHECK_DESTINATION_ANNOTATION, observeDestination } from './destination-checks.ts';

const START = Date.parse('2026-06-01T12:00:00Z');
const VOLUME = { volume: { claimName: 'backups' } };
const S3 = { s3: { endpoint: 'https://s3.storage.svc:7070', bucket: 'backups', credentialsSecretRef: { name: 's3' } } };
const found = (name: string) => ({ newest: { name, time: '', verified: true, contents: [] }, damaged: [] });

/** Fakes a cluster with one QuorumBackup. Jobs finish only when the test calls `end`. */
function cluster(destination: object = VOLUME) {
  let now = START;
  let jobs: Job[] = [];
  let pods: Pod[] = [];
  const policies: NetworkPolicy[] = [];
  const backup = {
    metadata: { name: 'nightly', namespace: 'demo-alpha', uid: 'u', annotations: {} as Record<string, string> },
    spec: quorumBackupSpec.parse({
      consortiumRef: { name: 'demo' },
      organization: 'alpha',
      environment: 'Development',
      recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
      destination,
    }),
    status: { lastBackup: { name: 'first' } } as { lastBackup?: { name: string } },
  };
  const applier = {
    apply: async (type: ResourceType, object: NetworkPolicy) =>
      void (type === NETWORKPOLICIES && policies.push(object)),
  };
  const client = {
    create: async (_: ResourceType, job: Job) => {
      const creationTimestamp = new Date(now).toISOString();
      jobs.push({ ...job, metadata: { ...job.metadata, uid: job.metadata.name, creationTimestamp } });
    },
    delete: async (_: ResourceType, { name }: Key) => {
      jobs = jobs.filter(({ metadata }) => metadata.name !== name);
    },
  };
  const informers = {
    of: (type: ResourceType) => ({ list: () => (type === JOBS ? jobs : type === PODS ? pods : []) }),
  };
  const deps = { applier, client, informers, config: { sidecarImage: 'sidecar' }, now: () => new Date(now) };
  return {
    backup,
    policies,
    jobs: () => jobs.map(({ metadata }) => metadata.name),
    observe: (seconds = 0) => {
      now += seconds * 1000;
      return observeDestination(deps as never, backup as unknown as QuorumBackup);
    },
    end: (message: object) => {
      const job = jobs.at(-1)!;
      const terminated = { exitCode: 0, finishedAt: new Date(now).toISOString(), message: JSON.stringify(message) };
      const own = { ...job.spec.template.metadata!.labels, 'batch.kubernetes.io/job-name': job.metadata.name };
      const status = { containerStatuses: [{ state: { terminated } }] };
      pods.push(partial<Pod>({ metadata: { name: job.metadata.name, labels: own }, status }));
      job.status = { conditions: [{ type: 'Complete', status: 'True' }] };
    },
    losePods: () => {
      pods = [];
    },
  };
}

describe('the destination of a QuorumBackup', () => {
  it('checks the destination after the first backup and every ten minutes, keeping the last result meanwhile', async () => {
    const { backup, observe, end, jobs } = cluster();
    delete backup.status.lastBackup;
    expect(await observe()).toMatchObject({ error: expect.stringContaining('no backup') });
    expect(jobs()).toEqual([]);
    backup.status.lastBackup = { name: 'first' };
    expect(await observe()).toBeUndefined();
    expect(await observe(20)).toBeUndefined();
    expect(jobs()).toHaveLength(1);
    end(found('first'));
    const first = { at: new Date(START + 20_000), value: found('first') };
    expect(await observe(560)).toEqual(first);
    expect(jobs()).toHaveLength(1);
    expect(await observe(20)).toEqual(first);
    expect(await observe(20)).toEqual(first);
    expect(jobs()).toHaveLength(2);
    end({ damaged: [] });
    expect(await observe()).toMatchObject({ value: { damaged: [] } });
    expect(jobs()).toHaveLength(1);
  });

  it('checks again on request, after a new backup, and when the destination changes', async () => {
    const { backup, observe, end, jobs } = cluster();
    const changes = [
      () => (backup.metadata.annotations[CHECK_DESTINATION_ANNOTATION] = 'now'),
      () => (backup.status.lastBackup = { name: 'second' }),
      () => Object.assign(backup.spec.destination, { volume: { claimName: 'others' } }),
    ];
    await observe();
    for (const change of changes) {
      end(found('first'));
      const before = jobs();
      await observe(20);
      expect(jobs()).toEqual(before.slice(-1));
      change();
      await observe(20);
      expect(jobs()).toHaveLength(2);
    }
  });

  it('keeps the last result for 25 minutes when checks fail, and is retried every two minutes', async () => {
    const { observe, end, jobs } = cluster();
    await observe();
    end(found('first'));
    await observe(600);
    for (let minutes = 10; minutes < 24; minutes += 2) {
      end({ error: 'bucket b cannot be reached' });
      expect(await observe(120)).toMatchObject({ value: found('first') });
      expect(jobs()).toHaveLength(3);
    }
    end({ error: 'bucket b cannot be reached' });
    expect(await observe(120)).toMatchObject({ error: 'bucket b cannot be reached' });
  });

  it('checks again when the pod with the result was deleted', async () => {
    const { observe, end, losePods, jobs } = cluster();
    await observe();
    end(found('first'));
    losePods();
    const before = jobs();
    expect(await observe(20)).toBeUndefined();
    expect(jobs()).toHaveLength(1);
    expect(jobs()).not.toEqual(before);
  });

  it('allows the check pod egress only to the bucket', async () => {
    const { observe, policies } = cluster(S3);
    await observe();
    const storage = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'storage' } } };
    expect(policies.map(({ spec }) => spec)).toMatchObject([
      {
        podSelector: { matchLabels: { [labels.component]: 'backup-look', [labels.instance]: 'nightly' } },
        ingress: [],
        egress: [{ ports: [{ port: 7070 }], to: [storage] }],
      },
    ]);
  });
});
