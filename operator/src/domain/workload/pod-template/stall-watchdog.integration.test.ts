import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, describe, expect, it } from 'vitest';
import { stallOf, watchedCommand } from './stall-watchdog.ts';

const folder = mkdtempSync(join(tmpdir(), 'watchdog-'));
afterAll(() => rmSync(folder, { recursive: true }));
let runs = 0;

const busybox = spawnSync('busybox', ['true']).status === 0;
const shells = [
  { name: '/bin/sh', shell: ['/bin/sh'], skip: process.platform !== 'linux' },
  { name: "BusyBox, as in geth's image", shell: ['busybox', 'sh'], skip: !busybox },
];

for (const { name, shell, skip } of shells) {
  /** `result` waits for the output to close, and so for every process that the program started. */
  function start(program: string, args: string[], seconds = 600, before: string[] = []) {
    const report = join(folder, `report-${runs++}`);
    writeFileSync(report, '');
    // The kubelet unescapes `$$`.
    const [, ...command] = watchedCommand(program, before, { seconds, report }).map((word) =>
      word.replaceAll('$$', '$'),
    );
    const child = spawn(shell[0]!, [...shell.slice(1), ...command, ...args], { stdio: ['ignore', 'pipe', 'ignore'] });
    const result = async () => {
      const [stdout, [exitCode]] = await Promise.all([text(child.stdout), once(child, 'exit')]);
      const stall = stallOf({ terminated: { exitCode, message: readFileSync(report, 'utf8') } });
      return { exitCode, stdout, stall };
    };
    return { child, result };
  }

  describe.skipIf(skip)(`a program watched by ${name}`, () => {
    it('receives its arguments, has no core dumps, and returns its exit code', async () => {
      const script = 'printf "%s|" "$@" "$(ulimit -c)"; exit 3';
      expect(await start('/bin/sh', ['-c', script, 'sh', 'a b', '$HOME', '*']).result()).toEqual({
        exitCode: 3,
        stdout: 'a b|$HOME|*|0|',
      });
    });

    it('does not start when a preceding step fails', async () => {
      expect(await start('echo', ['started'], 600, ['false']).result()).toEqual({ exitCode: 1, stdout: '' });
    });

    it('outlasts several periods while a grandchild reads, and is killed with a reason when that stops', async () => {
      const reader = `const file = fs.openSync('/dev/zero');
        while (performance.now() < 3500) fs.readSync(file, Buffer.alloc(65536));
        console.log('read');
        setInterval(() => fs.readSync(file, Buffer.alloc(100)), 10);`;
      const { result } = start('/bin/sh', ['-c', '("$0" -e "$1"; true); true', process.execPath, reader], 1);
      expect(await result()).toEqual({ exitCode: 124, stdout: 'read\n', stall: expect.stringContaining('1 MiB') });
    });

    it('ends on SIGTERM without reporting a stall, and leaves no child of a program that is forking', async () => {
      const { child, result } = start('/bin/sh', ['-c', 'echo up; for i in $(seq 40); do sleep 600 & done; wait']);
      await once(child.stdout, 'readable');
      child.kill('SIGTERM');
      expect(await result()).toEqual({ exitCode: 143, stdout: 'up\n' });
    });
  });
}
