import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ConsortiumSpec, consortiumSpec } from '@quorum-operator/common/api/consortium.ts';
import { type QuorumNodeSpec, quorumNodeSpec } from '@quorum-operator/common/api/quorum-node.ts';
import { configMapFile, decodeGenesisFile } from '@quorum-operator/common/ethereum/genesis-file.ts';
import type { ConfigMap } from '@quorum-operator/common/kube/manifests.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { vi } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { importCommand } from '../../src/import/command.ts';
import type { Report } from '../../src/import/report.ts';

export async function runPlan(...args: string[]): Promise<{ code: number; stdout: string }> {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  try {
    const code = await importCommand(['plan', ...args]);
    return { code, stdout: write.mock.calls.map(([text]) => text).join('') };
  } finally {
    write.mockRestore();
  }
}

export async function planReport(...args: string[]): Promise<Report & { code: number }> {
  const { code, stdout } = await runPlan(...args, '-o', 'json');
  return { ...(JSON.parse(stdout) as Report), code };
}

export const codes = (entries: Report['blockers']): string[] => entries.map(({ code }) => code);

/** Reads a manifest file as YAML 1.1, as kubectl does, and validates it against the API schemas. */
export function readManifests(
  directory: string,
  file: string,
): {
  objects: UntypedObject[];
  consortium: ConsortiumSpec;
  node: QuorumNodeSpec | undefined;
  genesis: string | undefined;
} {
  const documents = parseAllDocuments(readFileSync(join(directory, file), 'utf8'), { version: '1.1' });
  const objects = documents.map((document) => document.toJS() as UntypedObject);
  const [consortium, node, configMap] = ['Consortium', 'QuorumNode', 'ConfigMap'].map((name) =>
    objects.find(({ kind }) => kind === name),
  );
  return {
    objects,
    consortium: consortiumSpec.parse(consortium?.spec),
    node: node && quorumNodeSpec.parse(node.spec),
    genesis: configMap && decodeGenesisFile(configMapFile(configMap as ConfigMap, 'genesis.json')!),
  };
}
