import type { TestProject } from 'vitest/node';
import { ensureSystemPrograms } from '../programs/system-programs.ts';
import { ensurePrograms, type Log } from '../programs/tools.ts';
import { startApiServer } from './api-server.ts';
import type { WorkerApiServer } from './worker-api-server.ts';

declare module 'vitest' {
  export interface ProvidedContext {
    /** One for each worker; tests find theirs by `apiServer()` of worker-api-server.ts. */
    apiServers: WorkerApiServer[];
  }
}

/** An API server for each worker of project `api`: the controllers of one file would react to the resources of another. */
export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const log: Log = (line) => process.stderr.write(`${line}\n`);
  // What is not there yet is built now: no test has the minutes for it.
  await ensurePrograms(['kube-apiserver', 'kubectl'], log);
  await ensureSystemPrograms(['etcd'], log);
  const start = () => startApiServer({ name: 'vitest', log });
  const servers = await Promise.all(Array.from({ length: project.vitest.config.maxWorkers || 1 }, start));
  project.provide(
    'apiServers',
    servers.map(({ kubeconfig, auditLog }) => ({ kubeconfig, auditLog })),
  );
  return async () => {
    await Promise.all(servers.map((server) => server.stop()));
  };
}
