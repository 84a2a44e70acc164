/**
 * The options that Tessera's JVM is started with, given to a real Java process: it takes them, they are read back from its arguments,
 * and neither a full heap nor a crash nor a neighbour leaves a dump. Each check is made without them, too, where it must find one.
 */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { jvmFacts } from '@quorum-operator/common/contracts/jvm.ts';
import { readEvidence } from '@quorum-operator/signer-sidecar/server/evidence/read.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';

const GOLDEN = join(import.meta.dirname, '../../../operator/test/golden/tessera-node');
const hasJava = ['java', 'javac', 'jcmd'].every((program) => spawnSync(program, ['-version']).error === undefined);

const golden = (name: string) => readFileSync(join(GOLDEN, name), 'utf8');

/** The script that starts Tessera without a vault, with java in its place. */
function generatedScript(): string {
  const { containers } = parseAllDocuments(golden('embedded.yaml')).at(-1)!.toJS().spec.template.spec;
  const script: string = containers.find(({ name }: { name: string }) => name === 'tessera').command[2];
  expect(script).toContain('exec /tessera/bin/tessera "$@"');
  return script.replace('exec /tessera/bin/tessera', 'exec java');
}

/** JAVA_OPTS in the golden manifests, without the logging settings, which name a file of Tessera. All variants agree on them. */
function generatedOptions(): string[] {
  const found = readdirSync(GOLDEN).flatMap((name) => golden(name).match(/(?<=value: )-XX:.*/g) ?? []);
  const options = found.map((value) => value.replace(/ -Dlogback\.\S+/, ''));
  expect(new Set(options).size).toBe(1);
  return options[0]!.split(' ');
}

const PROGRAM = `
import java.util.ArrayList;
public class Keeper {
  public static void main(String[] arguments) throws Exception {
    if (arguments[0].equals("wait")) { System.out.println("ready"); Thread.sleep(600000); }
    ArrayList<byte[]> all = new ArrayList<>();
    for (;;) all.add(new byte[1 << 20]);
  }
}`;

describe.skipIf(!hasJava)('the options of the JVM', () => {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-jvm-'));
  let options: string[];
  let started: string;
  const children: ChildProcess[] = [];

  beforeAll(() => {
    options = generatedOptions();
    started = generatedScript();
    writeFileSync(join(folder, 'Keeper.java'), PROGRAM);
    execFileSync('javac', ['-d', join(folder, 'classes'), join(folder, 'Keeper.java')]);
  });
  afterAll(() => {
    for (const child of children) child.kill('SIGKILL');
    rmSync(folder, { recursive: true, force: true });
  });

  /** As the pod's command starts it, in a folder of its own. */
  function java(name: string, flags: readonly string[], argument: 'wait' | 'fill', environment = {}, script = started) {
    const cwd = join(folder, name);
    mkdirSync(cwd);
    const parameters = [...flags, '-Xmx32m', '-cp', join(folder, 'classes'), 'Keeper', argument];
    const child = spawn('/bin/sh', ['-c', script, 'java', ...parameters], {
      cwd,
      env: { PATH: process.env.PATH, ...environment },
    });
    children.push(child);
    let output = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk) => {
        output += chunk;
      });
    }
    return { child, left: () => readdirSync(cwd), output: () => output };
  }

  async function waiting(name: string, flags: readonly string[]) {
    const waits = java(name, flags, 'wait');
    await expect.poll(waits.output, { timeout: 60_000 }).toContain('ready');
    return waits;
  }

  const perfData = (pid: number) => existsSync(join(tmpdir(), `hsperfdata_${userInfo().username}`, `${pid}`));

  test('are taken, and read back from the arguments of the running process', async () => {
    const { child } = await waiting('read-back', options);
    const evidence = readEvidence([{ container: 'tessera', uid: process.getuid!(), command: `${folder}/classes` }]);
    expect(jvmFacts(evidence.processes.filter(({ pid }) => pid === child.pid))).toEqual({
      runtime: 'java',
      pid: child.pid,
      heapDumpOnOutOfMemory: 'off',
      coreDumpOnCrash: 'off',
      attachDisabled: 'on',
      perfData: 'off',
      errorFile: '/dev/null',
      heapOpenedBy: [],
      coreLimitZero: true,
      coreFilterZero: true,
    });
    expect(perfData(child.pid!)).toBe(false);
  });

  test('a full heap ends the process and leaves nothing', async () => {
    const withThem = java('full', options, 'fill');
    const [code] = await once(withThem.child, 'exit');
    expect([code, withThem.left()]).toEqual([3, []]);
    const without = java('full-without', ['-XX:+HeapDumpOnOutOfMemoryError'], 'fill');
    await once(without.child, 'exit');
    expect(without.left()).toEqual([expect.stringMatching(/\.hprof$/)]);
  });

  test('options of the environment, which would count more, are not taken', async () => {
    const environment = { _JAVA_OPTIONS: '-XX:+HeapDumpOnOutOfMemoryError', JAVA_TOOL_OPTIONS: '-Dany=1' };
    const withThem = java('environment', options, 'fill', environment);
    await once(withThem.child, 'exit');
    expect([withThem.left(), withThem.output()]).toEqual([[], expect.not.stringContaining('Picked up')]);
    const without = java('environment-without', options, 'fill', environment, 'exec java "$@"');
    await once(without.child, 'exit');
    expect(without.left()).toEqual([expect.stringMatching(/\.hprof$/)]);
  });

  test('a crash leaves nothing', async () => {
    const withThem = await waiting('crash', options);
    withThem.child.kill('SIGSEGV');
    await once(withThem.child, 'exit');
    expect(withThem.left()).toEqual([]);
    expect(withThem.output()).toContain('CreateCoredumpOnCrash turned off');
    const without = await waiting('crash-without', []);
    without.child.kill('SIGSEGV');
    await once(without.child, 'exit');
    expect(without.left()).toEqual([expect.stringMatching(/^hs_err_pid/)]);
  });

  test('nobody attaches to have the heap written', async () => {
    const withThem = await waiting('attach', options);
    const dump = (pid: number, name: string) =>
      spawnSync('jcmd', [`${pid}`, 'GC.heap_dump', join(folder, name)], { encoding: 'utf8', timeout: 60_000 });
    expect(dump(withThem.child.pid!, 'closed.hprof').status).not.toBe(0);
    expect(existsSync(join(folder, 'closed.hprof'))).toBe(false);
    const without = await waiting('attach-without', []);
    expect(perfData(without.child.pid!)).toBe(true);
    expect(dump(without.child.pid!, 'open.hprof').status).toBe(0);
    expect(existsSync(join(folder, 'open.hprof'))).toBe(true);
  }, 180_000);
});
