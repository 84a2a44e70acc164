import { readFile } from 'node:fs/promises';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { EXAMPLE } from '@quorum-operator/tools/demo/install.ts';
import { CLIENT_NAMESPACE, CONSORTIUM, jwksConfigMap, ORGANIZATIONS } from '@quorum-operator/tools/demo/network.ts';
import { createIssuer, createLoginKey } from '@quorum-operator/tools/demo/users.ts';
import { lightManifests } from '../scenario/light-example.ts';

/**
 * The example's four validators, one Tessera and one signer, with the JWK Sets that they need.
 * Namespace demo-charlie lacks the no-prune annotations, so it depends on those that the operator adds.
 */
export async function networkManifests(): Promise<Manifest[]> {
  const key = await createLoginKey();
  const issuers = await Promise.all(ORGANIZATIONS.map((organization) => createIssuer(CONSORTIUM, organization, key)));
  const manifests = (lightManifests(await readFile(EXAMPLE, 'utf8')) as Manifest[]).filter(
    ({ metadata }) => !['alpha-member', CLIENT_NAMESPACE].includes(metadata.name),
  );
  delete manifests.find(({ metadata }) => metadata.name === 'demo-charlie')!.metadata.annotations;
  return [...manifests, ...(issuers.map(jwksConfigMap) as Manifest[])];
}
