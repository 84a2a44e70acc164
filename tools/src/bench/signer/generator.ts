import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { OpenLoop } from '../open-loop.ts';
import type { GeneratorResult, GeneratorRun, GeneratorStart } from './generator-main.ts';

/** Sends requests from a separate process; see generator-main.ts. */
export interface Generator {
  /** Sends at a fixed rate without waiting for responses. `batch` is the number of calls per request. */
  open(perSecond: number, seconds: number, batch?: number): Promise<OpenLoop>;
  /** Sends as fast as the gateway responds, on all connections. Returns the elapsed seconds. */
  closed(count: number): Promise<number>;
  stop(): Promise<void>;
}

/** The generator opens its connections before the first run. */
export function startGenerator(start: GeneratorStart): Generator {
  const program = fileURLToPath(new URL('./generator-main.ts', import.meta.url));
  const child = spawn(process.execPath, [program], { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const writeLine = (line: unknown) => child.stdin.write(`${JSON.stringify(line)}\n`);
  writeLine(start);
  const run = async (request: GeneratorRun): Promise<GeneratorResult> => {
    writeLine(request);
    const { value, done } = await lines.next();
    if (done === true) throw new Error('the generator ended');
    return JSON.parse(value) as GeneratorResult;
  };
  return {
    open: async (perSecond, seconds, batch = 1) => (await run({ perSecond, seconds, batch })) as OpenLoop,
    closed: async (count) => ((await run({ count })) as { wallSeconds: number }).wallSeconds,
    async stop() {
      const ended = child.exitCode === null ? once(child, 'exit') : undefined;
      child.stdin.end();
      await ended;
    },
  };
}
