/**
 * Runs a real JVM with Tessera's options: it accepts them, they can be read back from its arguments, and no dump is
 * written on out-of-memory, a crash or an attach. Each check also runs without the options, where it must find a dump.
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

/** The script that starts Tessera without a vault, changed to run java instead. */
function generatedScript(): string {
  const { containers } = parseAllDocuments(golden('embedded.yaml')).at(-1)!.toJS().spec.template.spec;
  const script: string = containers.find(({ name }: { name: string }) => name === 'tessera').command[2];
  expect(script).toContain('exec /tessera/bin/tessera "$@"');
  return script.replace('exec /tessera/bin/tessera', 'exec java');
}

const optionsIn = (name: string): string[] => golden(name).match(/(?<=value: )-XX:.*/g) ?? [];

/** All golden manifests must agree, except in the sizes and the logging setting. */
function generatedOptions(): string[] {
  const varying = / -(Dlogback\.|Xm[sx]|XX:ActiveProcessorCount|XX:\+UseSerialGC)\S*/g;
  const found = readdirSync(GOLDEN).flatMap(optionsIn);
  expect(new Set(found.map((value) => value.replace(varying, ''))).size).toBe(1);
  return optionsIn('embedded.yaml')[0]!.split(' ');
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

  /** Starts Java with the pod's script, in its own working directory. */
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

  test('the JVM accepts the options, and its process arguments show them', async () => {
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

  test.each([
    ['embedded.yaml', { initialMib: 12, maxMib: 460, cpus: 32, isSerial: true }],
    ['production-sealed-rotated-two-replicas.diff', { initialMib: 32, maxMib: 1228, cpus: 1, isSerial: false }],
  ])('the JVM fits the container of %s when it sees only a large host', (name, expected) => {
    const host = ['-XX:MaxRAM=64g', '-XX:ActiveProcessorCount=32', '-XX:+AlwaysActAsServerClassMachine'];
    const flags = [...host, ...optionsIn(name).at(-1)!.split(' '), '-XX:+PrintFlagsFinal'];
    const { stdout } = spawnSync('java', [...flags, '-version'], { encoding: 'utf8' });
    const flag = (key: string) => new RegExp(` ${key} += (\\S+)`).exec(stdout)?.[1];
    expect({
      initialMib: Number(flag('InitialHeapSize')) / 2 ** 20,
      maxMib: Number(flag('MaxHeapSize')) / 2 ** 20,
      cpus: Number(flag('ActiveProcessorCount')),
      isSerial: flag('UseSerialGC') === 'true',
    }).toEqual(expected);
  });

  test('the JVM exits on out-of-memory without a heap dump', async () => {
    const withOptions = java('full', options, 'fill');
    const [code] = await once(withOptions.child, 'exit');
    expect([code, withOptions.left()]).toEqual([3, []]);
    const without = java('full-without', ['-XX:+HeapDumpOnOutOfMemoryError'], 'fill');
    await once(without.child, 'exit');
    expect(without.left()).toEqual([expect.stringMatching(/\.hprof$/)]);
  });

  test('_JAVA_OPTIONS and JAVA_TOOL_OPTIONS cannot override the options', async () => {
    const environment = { _JAVA_OPTIONS: '-XX:+HeapDumpOnOutOfMemoryError', JAVA_TOOL_OPTIONS: '-Dany=1' };
    const withOptions = java('environment', options, 'fill', environment);
    await once(withOptions.child, 'exit');
    expect([withOptions.left(), withOptions.output()]).toEqual([[], expect.not.stringContaining('Picked up')]);
    const without = java('environment-without', options, 'fill', environment, 'exec java "$@"');
    await once(without.child, 'exit');
    expect(without.left()).toEqual([expect.stringMatching(/\.hprof$/)]);
  });

  test('the JVM leaves no file after a crash', async () => {
    const withOptions = await waiting('crash', options);
    withOptions.child.kill('SIGSEGV');
    await once(withOptions.child, 'exit');
    expect(withOptions.left()).toEqual([]);
    expect(withOptions.output()).toContain('CreateCoredumpOnCrash turned off');
    const without = await waiting('crash-without', []);
    without.child.kill('SIGSEGV');
    await once(without.child, 'exit');
    expect(without.left()).toEqual([expect.stringMatching(/^hs_err_pid/)]);
  });

  test('jcmd cannot attach to dump the heap', async () => {
    const withOptions = await waiting('attach', options);
    const dump = (pid: number, name: string) =>
      spawnSync('jcmd', [`${pid}`, 'GC.heap_dump', join(folder, name)], { encoding: 'utf8', timeout: 60_000 });
    expect(dump(withOptions.child.pid!, 'closed.hprof').status).not.toBe(0);
    expect(existsSync(join(folder, 'closed.hprof'))).toBe(false);
    const without = await waiting('attach-without', []);
    expect(perfData(without.child.pid!)).toBe(true);
    expect(dump(without.child.pid!, 'open.hprof').status).toBe(0);
    expect(existsSync(join(folder, 'open.hprof'))).toBe(true);
  }, 180_000);
});
