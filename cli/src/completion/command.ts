import { command, type Definition, type Runnable } from '../base/command-line.ts';

/** kubectl completes a plugin's arguments by running kubectl_complete-quorum from the PATH. */
const script = `#!/bin/sh
# Shell completion for "kubectl quorum". Save this as an executable file named kubectl_complete-quorum on your PATH.
exec kubectl-quorum __complete "$@"
`;

export const completion: Runnable = command({
  name: 'completion',
  usage: ['> ~/bin/kubectl_complete-quorum && chmod 755 ~/bin/kubectl_complete-quorum'],
  description: `Print the shell completion script. Save it as an executable file named kubectl_complete-quorum on your PATH.`,
  async run() {
    process.stdout.write(script);
    return 0;
  },
});

/**
 * Lists completions in kubectl's format: one word per line, a tab before its description, then :4 (no files) or :0 (a
 * file may follow).
 */
export function complete({ subcommands = [] }: Definition, words: readonly string[]): string {
  const chosen = words.length === 2 ? subcommands.find(({ name }) => name === words[0]) : undefined;
  const candidates =
    words.length <= 1
      ? subcommands.map(({ name, summary }) => `${name}\t${summary}`)
      : [
          ...Object.keys(chosen?.actions ?? {}).map((action) => action.split(' ')[0]!),
          ...(chosen?.subcommands ?? []).map(({ name }) => name.split(' ')[1]!),
        ];
  const found = [...new Set(candidates)].filter((word) => word.startsWith(words.at(-1) ?? ''));
  return `${[...found, found.length > 0 ? ':4' : ':0'].join('\n')}\n`;
}
