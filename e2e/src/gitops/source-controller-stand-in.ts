import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';

const GROUP = 'source.toolkit.fluxcd.io';

/** The kinds that Flux's controllers watch, without schemas. */
export const SOURCE_CRDS: readonly object[] = Object.entries({
  GitRepository: 'gitrepositories',
  OCIRepository: 'ocirepositories',
  Bucket: 'buckets',
  HelmChart: 'helmcharts',
}).map(([kind, plural]) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${plural}.${GROUP}` },
  spec: {
    group: GROUP,
    scope: 'Namespaced',
    names: { kind, plural },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
}));

export interface SourceControllerStandIn {
  /**
   * Serves an archive as the artifact of a source, whatever its `spec` says.
   * @param source kubectl's arguments that name the source
   * @param revision defaults to the archive's digest
   */
  publish(source: readonly string[], file: string, revision?: string): Promise<void>;
  close(): void;
}

/** A stand-in for Flux's source-controller: it serves archives on loopback and writes `status.artifact`. */
export async function startSourceControllerStandIn(cluster: Cluster): Promise<SourceControllerStandIn> {
  const archives = new Map<string | undefined, Buffer>();
  const server = createServer(({ url }, response) => {
    response.writeHead(archives.has(url) ? 200 : 404).end(archives.get(url));
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return {
    async publish(source, file, revision) {
      const archive = await readFile(file);
      const hash = createHash('sha256').update(archive).digest('hex');
      const path = `${hash}.tar.gz`;
      archives.set(`/${path}`, archive);
      const artifact = {
        path,
        url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/${path}`,
        revision: revision ?? `sha256:${hash}`,
        digest: `sha256:${hash}`,
        lastUpdateTime: new Date().toISOString(),
      };
      // No test edits a source's `spec`.
      const status = { artifact, observedGeneration: 1 };
      const patch = ['--subresource=status', '--type=merge', '-p', JSON.stringify({ status })];
      await cluster.kubectl(['patch', ...source, ...patch]);
    },
    close: () => void server.close(),
  };
}
