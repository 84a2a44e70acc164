import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import { parseAllDocuments } from 'yaml';
import type { Processes } from './processes.ts';
import type { Repository } from './repository.ts';

export const EXAMPLES = join(REPOSITORY, 'examples', 'gitops');

/** The name of an Application or Kustomization in examples/gitops. */
export type Unit = 'quorum-operator' | 'quorum-networks' | 'banks';

export interface Report {
  readonly revision: string | undefined;
  /** Argo CD's health. Flux's Ready condition is mapped to Healthy, Degraded or Progressing. */
  readonly health: string | undefined;
  /** Objects that differ from Git, as `<kind>/<name>`. Flux corrects differences without reporting them. */
  readonly outOfSync: readonly string[];
  readonly messages: string;
}

export interface PipelineOptions {
  readonly cluster: Cluster;
  readonly repository: Repository;
  readonly processes: Processes;
  readonly log: (line: string) => void;
}

export interface Pipeline {
  /** The tool's name in `metadata.managedFields`. */
  readonly fieldManager: string;
  /** Writes folder `operator` with these Helm values. */
  writeOperator(values: object): Promise<void>;
  /** Applies the example, which points at the repository. */
  connect(): Promise<void>;
  /** Announces a commit, as a webhook does. */
  notify(): Promise<void>;
  report(unit: Unit): Promise<Report>;
  remove(unit: Unit): Promise<void>;
  /** Removes the tool from the cluster. Its processes must have stopped. */
  uninstall(): Promise<void>;
}

/** A tool that installs the network chart as release `banks`. */
export interface ChartDelivery {
  /** Gives the tool a values file. The tool may apply it later. */
  apply(values: string): Promise<void>;
  /** The tool's reason why the latest values are not yet applied and healthy. */
  problem(): Promise<string | undefined>;
  /** Removes the release. */
  remove(): Promise<void>;
  /** Removes the tool from the cluster. Its processes must have stopped. */
  uninstall(): Promise<void>;
}

export function parseManifests(text: string): Manifest[] {
  return parseAllDocuments(text).flatMap((document) => document.toJS() ?? []);
}

export async function readManifests(file: string): Promise<Manifest[]> {
  return parseManifests(await readFile(file, 'utf8'));
}

/** Removes the finalizers of the tool's resources first, because its controller has stopped. */
export async function uninstall(cluster: Cluster, kind: string, namespace: string, installed: object[]): Promise<void> {
  const { stdout } = await cluster.kubectl(['get', kind, '-n', namespace, '-o', 'name']);
  for (const name of stdout.split('\n').filter(Boolean)) {
    await cluster.kubectl(['patch', name, '-n', namespace, '--type=merge', '-p', '{"metadata":{"finalizers":null}}']);
  }
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: installed });
  await cluster.kubectl(['delete', '--ignore-not-found', '-n', namespace, '-f', '-'], { input, timeoutMs: 180_000 });
}
