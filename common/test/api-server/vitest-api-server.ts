import type { TestProject } from 'vitest/node';
import { ensureSystemPrograms } from '../programs/system-programs.ts';
import { ensurePrograms, type Log } from '../programs/tools.ts';
import { startApiServer } from './api-server.ts';
import type { WorkerApiServer } from './worker-api-server.ts';

declare module 'vitest' {
  export interface ProvidedContext {
    /** One per worker. Tests get theirs from `apiServer()` in worker-api-server.ts. */
    apiServers: WorkerApiServer[];
  }
}

/**
 * Starts one API server per worker of project `api`. On a shared server, one file's controllers would react to another
 * file's resources.
 */
export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const log: Log = (line) => process.stderr.write(`${line}\n`);
  // Build missing programs now, because that takes longer than a test's timeout.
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
