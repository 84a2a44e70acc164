import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { expect, onTestFinished, test } from 'vitest';

const docker = (info: string, buildx = 0) => `[ "$1" = info ] || exit ${buildx}; echo ${info}`;

/** Fake programs of a Mac that meets all prerequisites. */
const COMPLETE = {
  npm: 'echo npm was started; exit 1',
  'xcode-select': '',
  'g++': '',
  make: '',
  python3: '',
  go: 'echo go1.24.1',
  docker: docker('aarch64 4 8000000000'),
};

const WITHOUT_GO = {
  go: 'exit 1',
  kind: 'echo kind v0.30.0 go1.24.6 darwin/arm64',
  kubectl: 'echo Client Version: v1.34.1',
  helm: 'echo v4.2.0+g3e5ed4b',
};

/** Runs the demo in a fresh checkout, as a non-root user on a simulated Mac, and returns its output. */
async function demoOnMac(programs: Record<string, string>, args: string[] = [], geth?: Buffer): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'prerequisites-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(join(repository, 'scripts'), join(folder, 'scripts'), { recursive: true });
  mkdirSync(join(folder, 'bin'));
  for (const [name, script] of Object.entries({ ...COMPLETE, ...programs })) {
    writeFileSync(join(folder, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  if (geth) writeFileSync(join(folder, 'geth'), geth);
  const mac = 'data:text/javascript,Object.defineProperty(process,"platform",{value:"darwin"});process.getuid=()=>501';
  const { stdout, stderr } = await run(
    process.execPath,
    ['--import', mac, join(folder, 'scripts/run.mjs'), 'tools/src/demo/main.ts', ...args],
    {
      env: { PATH: join(folder, 'bin'), HOME: folder, GOQUORUM_BIN: geth && join(folder, 'geth') },
      allowFailure: true,
    },
  );
  return stdout + stderr;
}

const elf = (machine: string) => Buffer.from(`7f454c46${'00'.repeat(14)}${machine}00`, 'hex');

test('lists all missing prerequisites at once, before installing anything', async () => {
  const broken = { 'xcode-select': 'exit 2', go: 'echo go1.21.0', docker: docker('0 0', 1) };
  const output = await demoOnMac(broken, ['--context', 'eks'], Buffer.from('cffaedfe0c000001', 'hex'));
  expect(output.match(/^ {2}- .*/gm)).toEqual(
    [
      'xcode-select --install',
      'a running Docker engine',
      'docker-buildx',
      'brew install kubectl helm, or install Go 1.24',
      'a Linux program at GOQUORUM_BIN',
      'add --registry PREFIX',
    ].map((text) => expect.stringContaining(text)),
  );
  expect(output).not.toContain('npm was started');
});

test.each([
  ['starts the installation if nothing is missing', {}, [], elf('b7'), 'npm was started'],
  ['does not need Go if kind, kubectl and Helm are installed', WITHOUT_GO, [], undefined, 'npm was started'],
  [
    'refuses an old kind at once',
    { ...WITHOUT_GO, kind: 'echo kind v0.25.0 go1.22.9' },
    [],
    undefined,
    '- kind 0.26 or newer:',
  ],
  [
    'ignores an old kind if Go can build the pinned one',
    { kind: 'echo kind v0.25.0' },
    [],
    undefined,
    'npm was started',
  ],
  ['prints its expected duration', {}, [], undefined, '2 to 8 minutes'],
  ['does not need Docker for --down', { docker: 'exit 1' }, ['--down'], undefined, 'npm was started'],
  ['refuses a GOQUORUM_BIN for amd64', {}, [], elf('3e'), 'a Linux arm64 program at GOQUORUM_BIN'],
  [
    'reports that Docker has too few resources',
    { docker: docker('aarch64 2 2147483648') },
    [],
    undefined,
    'has 2 CPUs and 2.0 GiB',
  ],
])('on a Mac, the demo %s', async (_, programs, args, geth, expected) => {
  expect(await demoOnMac(programs, args, geth)).toContain(expected);
});
