import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { genesisInit, HOLD_FILE } from './geth-containers.ts';

describe('the genesis-init container', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'genesis-init-'));
    mkdirSync(join(folder, 'data'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  /** Runs the container's command with a stand-in geth that records its subcommands. */
  function start(exitCodes: { readonly init?: number; readonly console?: number } = {}): {
    readonly status: number | null;
    readonly asked: readonly string[];
  } {
    const geth = `#!/bin/sh
for last; do case "$last" in init|console) asked=$last;; esac; done
echo $asked >> ${folder}/asked
[ $asked = console ] && exit ${exitCodes.console ?? 0}
[ ${exitCodes.init ?? 0} = 0 ] && mkdir -p ${folder}/data/geth/chaindata
exit ${exitCodes.init ?? 0}
`;
    writeFileSync(join(folder, 'geth'), geth, { mode: 0o755 });
    writeFileSync(join(folder, 'asked'), '');
    const container = genesisInit({ image: 'geth', environment: 'Development', chainId: 83210 });
    const [shell, ...command] = [...(container.command as string[]), ...(container.args as string[])].map((part) =>
      part.replaceAll('/data', `${folder}/data`),
    );
    const { status } = spawnSync(shell!, command, { env: { PATH: `${folder}:${process.env.PATH}` } });
    return { status, asked: readFileSync(join(folder, 'asked'), 'utf8').split('\n').filter(Boolean) };
  }

  it("runs geth's first run once on a new volume", () => {
    expect(start()).toEqual({ status: 0, asked: ['init', 'console', 'init'] });
    expect(start()).toEqual({ status: 0, asked: ['init'] });
  });

  it('skips the first run when the volume has chain data', () => {
    mkdirSync(join(folder, 'data/geth/chaindata'), { recursive: true });
    expect(start()).toEqual({ status: 0, asked: ['init'] });
  });

  it('fails when geth init fails, and does the first run on the retry', () => {
    expect(start({ init: 1 })).toEqual({ status: 1, asked: ['init'] });
    expect(start().asked).toEqual(['init', 'console', 'init']);
  });

  it.each([
    ['starts geth when the Tessera hold is released', 'release', 0],
    ['exits on SIGTERM during the Tessera hold', 'terminate', 1],
  ])('%s', async (_, event, code) => {
    const hold = join(folder, HOLD_FILE);
    writeFileSync(hold, '');
    writeFileSync(join(folder, 'geth'), `#!/bin/sh\ntouch ${folder}/ran\n`, { mode: 0o755 });
    writeFileSync(join(folder, 'sleep'), `#!/bin/sh\ntouch ${folder}/waits\n`, { mode: 0o755 });
    const container = genesisInit({
      image: 'geth',
      environment: 'Development',
      chainId: 1,
      tesseraUrl: 'https://tessera',
    });
    const [shell, ...command] = (container.command as string[]).map((part) =>
      part.replaceAll('/data', `${folder}/data`).replace('/config/hold', folder),
    );
    const child = spawn(shell!, command, { env: { PATH: `${folder}:${process.env.PATH}` } });
    await expect.poll(() => existsSync(join(folder, 'waits'))).toBe(true);
    expect(existsSync(join(folder, 'ran'))).toBe(false);
    if (event === 'release') rmSync(hold);
    else child.kill('SIGTERM');
    expect((await once(child, 'exit'))[0]).toBe(code);
    expect(existsSync(join(folder, 'ran'))).toBe(event === 'release');
  });

  it('succeeds even if the first run fails', () => {
    expect(start({ console: 1 })).toEqual({ status: 0, asked: ['init', 'console', 'init'] });
    expect(existsSync(join(folder, 'data/geth/first-run-due'))).toBe(false);
  });
});
