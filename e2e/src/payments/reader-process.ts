import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { expect } from 'vitest';
import type { Treasury } from './treasury.ts';

const CLI = fileURLToPath(new URL('../../../cli/src/main.ts', import.meta.url));

/** Runs of `kubectl quorum events --follow` that share only their cursor file. */
export class ReaderProcess {
  readonly #treasury: Treasury;
  readonly #runs: { child: ChildProcess; closed: Promise<unknown>; stdout: string; stderr: string }[] = [];

  constructor(treasury: Treasury) {
    this.#treasury = treasury;
  }

  async restartAt(gateway: number): Promise<void> {
    await this.kill();
    const { pki } = this.#treasury;
    const { authorization } = await this.#treasury.headers('alice', { subject: 'erp', scopes: 'signer:payments:read' });
    writeFileSync(pki.file('erp.jwt'), authorization!.replace('Bearer ', ''), { mode: 0o600 });
    const port = this.#treasury.port(this.#treasury.serving(gateway));
    const child = spawn(process.execPath, [
      ...[CLI, 'events', '--follow', '-o', 'json', '--cursor-file', pki.file('cursor.json')],
      ...['--url', `https://localhost:${port}`, '--ca-file', pki.file('organization-ca.crt')],
      ...['--token-file', pki.file('erp.jwt')],
    ]);
    const run = { child, closed: once(child, 'close'), stdout: '', stderr: '' };
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].setEncoding('utf8').on('data', (text) => {
        run[stream] += text;
      });
    this.#runs.push(run);
  }

  /** Waits until the current run has printed an event, or an error such as the loss of its gateway. */
  async untilReading(): Promise<void> {
    const run = this.#runs.at(-1)!;
    await until(() => run.stdout + run.stderr, 'the reader to start', 120_000);
  }

  async kill(): Promise<void> {
    this.#runs.at(-1)?.child.kill('SIGKILL');
    await this.#runs.at(-1)?.closed;
  }

  /** Returns each event once. A run repeats the events that the run before it printed after saving its cursor. */
  events(): SignerEvent[] {
    const { child, stderr } = this.#runs.at(-1)!;
    expect(child.exitCode, stderr).toBeNull();
    const byId = new Map<string, SignerEvent>();
    // A kill can cut the last line.
    for (const line of this.#runs.flatMap(({ stdout }) => stdout.split('\n').slice(0, -1))) {
      const event: SignerEvent = JSON.parse(line);
      if (byId.has(event.id)) expect(event).toEqual(byId.get(event.id));
      byId.set(event.id, event);
    }
    return [...byId.values()];
  }
}
