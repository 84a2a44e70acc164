import { readFile } from 'node:fs/promises';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { EXAMPLE } from '@quorum-operator/tools/demo/install.ts';
import { applyExample, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { parseAllDocuments } from 'yaml';
import { removeNetworks } from './only-example.ts';

interface Manifest {
  kind: string;
  metadata: { name: string };
  spec?: { signerRef?: object; role?: string; organization?: string; rpc?: object };
}

/** A new example network with one member, signer and Tessera, because a busy host delays blocks. */
export async function lightExample(cluster: Cluster): Promise<Map<string, Issuer>> {
  await removeNetworks(cluster);
  const issuers = await applyExample(cluster, lightManifests(await readFile(EXAMPLE, 'utf8')));
  await waitReady(cluster, consoleOutput(), 420);
  return issuers;
}

export function lightManifests(example: string): Manifest[] {
  return parseAllDocuments(example)
    .map((document) => document.toJS() as Manifest | null)
    .filter((manifest) => manifest !== null)
    .filter(({ metadata }) => !/^bravo-(member|signer|tessera)$/.test(metadata.name))
    .map((manifest) => {
      const { signerRef, ...spec } = manifest.spec ?? {};
      if (signerRef === undefined || spec.role !== 'Validator') return manifest;
      // Give the gateway its own issuers, since it has no signer, like those of charlie and delta.
      const issuer = `https://login.${spec.organization}.example`;
      const issuers = [{ issuer, jwksConfigMapRef: { name: 'users-jwks', key: 'jwks.json' } }];
      return { ...manifest, spec: { ...spec, rpc: { ...spec.rpc, issuers } } };
    });
}
