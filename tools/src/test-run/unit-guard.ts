/** Setup file of the project `unit`: fails a test that starts a process, a worker or a database, or opens a socket. */
import childProcess, { ChildProcess } from 'node:child_process';
import dgram from 'node:dgram';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import workerThreads from 'node:worker_threads';
import { afterAll, afterEach, vi } from 'vitest';

const violations: Error[] = [];

function refuse(action: string): () => never {
  // biome-ignore lint/complexity/useArrowFunction: it also replaces constructors
  return function () {
    const error = new Error(`A unit test must not ${action}. Rename the file to *.integration.test.ts.`);
    violations.push(error);
    throw error;
  };
}

const start = refuse('start a process');
Object.assign(ChildProcess.prototype, { spawn: start });
Object.assign(childProcess, { spawnSync: start, execSync: start, execFileSync: start });
Object.assign(workerThreads, { Worker: refuse('start a worker') });
const open = refuse('open a socket');
net.Socket.prototype.connect = open;
net.Server.prototype.listen = open;
dgram.Socket.prototype.bind = open;
syncBuiltinESMExports();

vi.doMock('@electric-sql/pglite', () => {
  const create = refuse('start a database');
  return { PGlite: Object.assign(create, { create }) };
});

/** The code under test may have caught the error. */
function reportViolation(): void {
  const [first] = violations.splice(0);
  if (first !== undefined) throw first;
}

afterEach(reportViolation);
afterAll(reportViolation);
