import { inject } from 'vitest';
import type { ApiServer } from './api-server.ts';

export type WorkerApiServer = Pick<ApiServer, 'kubeconfig' | 'auditLog'>;

/** Returns this worker's API server. Its test files share it, so each must create its own namespaces. */
export function apiServer(): WorkerApiServer {
  const worker = Number(process.env.VITEST_POOL_ID);
  const server = inject('apiServers')[worker - 1];
  if (server === undefined) throw new Error(`no API server for worker ${process.env.VITEST_POOL_ID} of vitest`);
  return server;
}
