import { spawn } from 'node:child_process';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { restOf } from '@quorum-operator/common/test/api-server/rest.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { expect, onTestFinished, test } from 'vitest';
import { PROVISIONER } from './layout.ts';

const SCRIPT = fileURLToPath(new URL('./volume-provisioner.ts', import.meta.url));

test('provisions a claim that predates its start, and retries after a failure', async () => {
  const { kubeconfig } = apiServer();
  const rest = restOf(await readFile(kubeconfig, 'utf8'));
  const directory = await mkdtemp(join(tmpdir(), 'quorum-operator-volumes-'));
  onTestFinished(async () => {
    rest.close();
    await rm(directory, { recursive: true, force: true });
  });
  const volumes = join(directory, 'volumes');
  await writeFile(volumes, 'a file where the folder should be');

  const name = `volumes-${Date.now().toString(36)}`;
  await rest.apply(`/apis/storage.k8s.io/v1/storageclasses/${name}`, {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name },
    provisioner: PROVISIONER,
  });
  await rest.apply(`/api/v1/namespaces/${name}`, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  const claim = (claimed: string, more: object = {}) =>
    rest.apply(`/api/v1/namespaces/${name}/persistentvolumeclaims/${claimed}`, {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: claimed },
      spec: {
        storageClassName: name,
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1Mi' } },
        ...more,
      },
    });
  // A claim with a data source must not get an empty volume.
  await claim('a-copy', { dataSource: { kind: 'PersistentVolumeClaim', name: 'before' } });
  await claim('before');
  const since = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'since' } };
  await rest.apply(`/api/v1/namespaces/${name}/configmaps/since`, since);

  let stderr = '';
  const provisioner = spawn(process.execPath, [SCRIPT, kubeconfig, volumes, 'node'], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  onTestFinished(() => void provisioner.kill('SIGKILL'));
  provisioner.stderr.on('data', (chunk) => {
    stderr += chunk;
  });
  const waitForLog = (text: string) =>
    poll(async () => stderr.includes(text), { timeoutMs: 50_000, what: `"${text}", which is not in: ${stderr}` });

  await waitForLog('ENOTDIR');
  await rm(volumes);
  await mkdir(volumes);
  await waitForLog(`created ${name}/before`);
  await claim('after');
  await waitForLog(`created ${name}/after`);
  expect(await readdir(volumes)).toHaveLength(2);
}, 200_000);
