/**
 * A real OpenTelemetry Collector for testing the chart's configuration, built from its Go modules like the official
 * images. The build takes minutes, so only the release tier builds it. Other runs use it if it is cached.
 */
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { builtPath, ensureGoProgram, GO_MODULE } from '@quorum-operator/common/test/programs/build.ts';
import { cacheDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { ImageFile } from '@quorum-operator/common/test/programs/cluster.ts';
import { findProgram } from '@quorum-operator/common/test/programs/process.ts';
import { writeImageArchive } from '../../cluster/image-archive.ts';

const NAME = 'otelcol';
const SOURCE = join(import.meta.dirname, 'otelcol');
const FILES = ['main.go', 'pods.go'];

export async function hasCollector(): Promise<boolean> {
  if (existsSync(await builtPath(NAME, SOURCE, [...FILES, ...GO_MODULE]))) return true;
  return process.env.QUORUM_NIGHTLY === '1' && (await findProgram('go')) !== undefined;
}

export function ensureCollector(log: (line: string) => void): Promise<string> {
  return ensureGoProgram(NAME, SOURCE, FILES, log);
}

/** Builds an image that contains only the collector, like the official one. */
export async function collectorImage(log: (line: string) => void): Promise<ImageFile> {
  const program = await ensureCollector(log);
  const tag = basename(dirname(program)).slice(`${NAME}-`.length);
  const name = `quorum-operator.local/fixture-${NAME}:${tag}`;
  const file = join(cacheDirectory(), 'images', `fixture-${NAME}-${tag}.tar`);
  if (!existsSync(file)) {
    const entries = [{ path: NAME, file: program, mode: 0o755 }];
    await writeImageArchive(file, { name, entries, entrypoint: [`/${NAME}`] });
  }
  return { name, file };
}
