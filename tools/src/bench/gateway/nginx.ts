import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { findProgram } from '@quorum-operator/common/test/programs/process.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import type { TestPki } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { Connections, type Endpoint } from '../connections.ts';

/** Not in the PATH of ordinary users on Debian. */
const DEBIAN_NGINX = '/usr/sbin/nginx';

export interface Nginx {
  readonly pid: number;
  readonly port: number;
  stop(): Promise<void>;
}

export async function findNginx(): Promise<string | undefined> {
  return (await findProgram('nginx')) ?? (existsSync(DEBIAN_NGINX) ? DEBIAN_NGINX : undefined);
}

/** Tuned for throughput: one worker per core, no access log, and persistent connections on both sides. */
function configuration(pki: TestPki, port: number, node: Endpoint): string {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
  return `daemon off;
worker_processes auto;
pid ${pki.file('nginx.pid')};
error_log stderr;
events {}
http {
  access_log off;
  ${temporary.map((kind) => `${kind}_temp_path ${pki.file(`nginx-${kind}`)};`).join('\n  ')}
  upstream node {
    server 127.0.0.1:${node.port};
    keepalive 128;
    keepalive_requests 100000000;
  }
  server {
    listen 127.0.0.1:${port} ssl reuseport;
    ssl_protocols TLSv1.3;
    ssl_certificate ${pki.tls.certFile};
    ssl_certificate_key ${pki.tls.keyFile};
    keepalive_requests 100000000;
    location / {
      proxy_pass http://node;
      proxy_http_version 1.1;
      proxy_set_header Connection "";
      proxy_set_header Host localhost;
      proxy_set_header Authorization "";
      proxy_set_header Quorum-Session "";
    }
  }
}
`;
}

export async function startNginx(pki: TestPki, node: Endpoint): Promise<Nginx> {
  const port = await freePort();
  const file = pki.file('nginx.conf');
  writeFileSync(file, configuration(pki, port, node));
  const child = spawn((await findNginx())!, ['-e', 'stderr', '-c', file], { stdio: ['ignore', 'ignore', 'inherit'] });
  const exited = once(child, 'exit');
  const stop = async () => {
    child.kill('SIGTERM');
    await exited;
  };
  const listens = async () => {
    using _ = await Connections.open({ port, ca: pki.organization.certificatePem }, 1);
    return true;
  };
  await poll(listens, { timeoutMs: 30_000, what: 'nginx' }).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  return { pid: child.pid!, port, stop };
}
