import { inject } from 'vitest';
import type { ApiServer } from './api-server.ts';

export type WorkerApiServer = Pick<ApiServer, 'kubeconfig' | 'auditLog'>;

/** The API server of the worker that runs this file. Files that run in it one after the other share it, so each makes namespaces of its own. */
export function apiServer(): WorkerApiServer {
  const worker = Number(process.env.VITEST_POOL_ID);
  const server = inject('apiServers')[worker - 1];
  if (server === undefined) throw new Error(`no API server for worker ${process.env.VITEST_POOL_ID} of vitest`);
  return server;
}
