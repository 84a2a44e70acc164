import { mkdir, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { DATABASES, shareImages } from './images.ts';
import type { NodeLayout } from './layout.ts';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'images-'));
});
afterEach(() => rm(folder, { recursive: true }));

test("shareImages hard-links layers and copies containerd's databases", async () => {
  const [from, to] = ['one', 'other'].map((name) => ({ containerd: join(folder, name) }) as NodeLayout);
  const layer = 'io.containerd.snapshotter.v1.overlayfs/snapshots/1/fs/bin/program';
  for (const file of [layer, ...DATABASES]) {
    await mkdir(dirname(join(from!.containerd, file)), { recursive: true });
    await writeFile(join(from!.containerd, file), file);
  }
  await mkdir(to!.containerd);
  await shareImages(from!, to!);
  const inodes = async (file: string) =>
    Promise.all([from, to].map(async (node) => (await stat(join(node!.containerd, file))).ino));
  const [one, other] = await inodes(layer);
  expect(other).toBe(one);
  for (const file of DATABASES) {
    const [mine, its] = await inodes(file);
    expect(its).not.toBe(mine);
    expect(await readFile(join(to!.containerd, file), 'utf8')).toBe(file);
  }
});
