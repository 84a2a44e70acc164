import { mkdtemp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Session } from './login.ts';

export interface Inventory {
  /** /usr/lib/os-release */
  readonly osRelease: string;
  /** /var/lib/dpkg/status */
  readonly dpkgStatus: string;
  /** Absent if the image contains none of this project's programs. */
  readonly program?: {
    readonly nodeVersion: string;
    /** /app/packages.json, which scripts/bundle.mjs writes. */
    readonly packages: readonly { name: string; version: string; license?: unknown }[];
  };
}

/** Copies the package lists out of an image. It runs nothing in the image, so it works for any architecture. */
export async function readInventory(
  { engine, run }: Session,
  { image, platform, hasProgram }: { image: string; platform: string; hasProgram: boolean },
  scratch: string,
): Promise<Inventory> {
  const folder = await mkdtemp(join(scratch, 'inventory-'));
  const create = ['create', '--pull=never', '--network=none', `--platform=${platform}`, image];
  const container = (await run(engine, create)).stdout.trim();
  const read = async (file: string): Promise<string> => {
    await run(engine, ['cp', `${container}:${file}`, join(folder, 'file')]);
    return readFile(join(folder, 'file'), 'utf8');
  };
  try {
    const system = { osRelease: await read('/usr/lib/os-release'), dpkgStatus: await read('/var/lib/dpkg/status') };
    if (!hasProgram) return system;
    const { stdout } = await run(engine, ['image', 'inspect', '--format', '{{json .Config.Env}}', image]);
    const nodeVersion = /"NODE_VERSION=([^"]+)"/.exec(stdout)?.[1];
    if (nodeVersion === undefined)
      throw new Error(`the base of ${image} does not set NODE_VERSION, which the SBOM needs`);
    return { ...system, program: { nodeVersion, packages: JSON.parse(await read('/app/packages.json')) } };
  } finally {
    await run(engine, ['rm', container]);
  }
}
