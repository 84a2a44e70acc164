import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import { ApiClient, type Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { describe, expect, onTestFinished, test } from 'vitest';
import { RELEASES_OF_TIER, useStored } from './release-fixture.ts';

describe.each(RELEASES_OF_TIER)('release $name', (release) => {
  const stored = useStored(release);

  test("the API server admits the release's example resources, and prunes none of their fields", async () => {
    const api = new ApiClient(apiServer().kubeconfig);
    onTestFinished(() => api.close());
    await installCrds(api);
    const examples = stored.json<Manifest[]>('examples.json');
    expect(new Set(examples.map(({ kind }) => kind)).size).toBe(5);
    for (const example of examples) {
      // Other test files share this API server and may have created resources with the examples' names.
      const name = `released-${example.metadata.name}`;
      const metadata = { ...example.metadata, name, namespace: example.metadata.namespace && 'default' };
      const reply = await api.create({ ...example, metadata }, { query: { dryRun: 'All' } });
      expect(reply.status, reply.text).toBe(201);
      expect(JSON.parse(reply.text).spec).toMatchObject(example.spec);
    }
  });
});
