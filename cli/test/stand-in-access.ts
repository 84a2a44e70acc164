import { writeFileSync } from 'node:fs';
import { TestPki } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { onTestFinished } from 'vitest';
import { startStandInGateway } from './proxy/stand-in-gateway.ts';

/** Starts a stand-in gateway for one test. `access` are the plugin's options for it. */
export async function standInAccess() {
  const pki = await TestPki.create();
  const gateway = await startStandInGateway(pki);
  onTestFinished(() => {
    gateway.close();
    pki.remove();
  });
  const file = (name: string, text?: string): string => {
    if (text !== undefined) writeFileSync(pki.file(name), text);
    return pki.file(name);
  };
  const access = ['--url', gateway.url, '--ca-file', file('ca', gateway.ca), '--token-file', file('token', 'a.b.c')];
  return { gateway, file, access };
}
