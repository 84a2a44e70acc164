/** Console output of the demo and the test runner: short lines, prefixed with the elapsed seconds. */
export interface Output {
  step(title: string): void;
  line(text: string): void;
  block(text: string): void;
  /** Updates the progress line. It stays one line until anything else is printed, or until `endProgress`. */
  progress(progress: Progress): void;
  endProgress(): void;
  elapsedSeconds(): number;
}

export interface Progress {
  readonly ready: number;
  readonly total: number;
  /** The pending resource. Shown only in a terminal. */
  readonly detail?: string;
}

/** Standard output, or a test's replacement. */
export interface Screen {
  write(text: string): unknown;
  readonly isTTY?: boolean;
  readonly columns?: number;
}

const ERASE_LINE = '\r\x1b[K';

/** A terminal redraws the progress line. A file or pipe gets each new count appended, without control characters. */
export function consoleOutput(screen: Screen = process.stdout, env: NodeJS.ProcessEnv = process.env): Output {
  const startedAt = performance.now();
  const elapsedSeconds = () => (performance.now() - startedAt) / 1000;
  const stamp = () => `[${elapsedSeconds().toFixed(1).padStart(6)}s]`;
  /** The count at the end of the unfinished progress line. */
  let lastCount: string | undefined;

  function endProgress(): void {
    if (lastCount !== undefined) screen.write('\n');
    lastCount = undefined;
  }

  function print(text: string): void {
    endProgress();
    screen.write(`${text}\n`);
  }

  function progress({ ready, total, detail }: Progress): void {
    const count = `${ready}/${total}`;
    if (screen.isTTY && env.TERM !== 'dumb') {
      const text = `${stamp()}    Ready: ${count}${detail ? `, waiting for ${detail.replaceAll(/\s+/g, ' ')}` : ''}`;
      // A line that wraps cannot be erased.
      screen.write(ERASE_LINE + text.slice(0, (screen.columns || 80) - 1));
    } else if (lastCount !== count)
      screen.write(lastCount === undefined ? `${stamp()}    Ready: ${count}` : ` ${count}`);
    lastCount = count;
  }

  return {
    elapsedSeconds,
    progress,
    endProgress,
    step: (title) => print(`\n${stamp()} ── ${title}`),
    line: (text) => print(`${stamp()}    ${text}`),
    block: (text) => print(text.trimEnd().replaceAll(/^(?=.)/gm, '    ')),
  };
}
