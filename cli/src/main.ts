import { cleanUp } from './base/cleanup.ts';
import { explain } from './base/errors.ts';
import { printableLines } from './base/printable.ts';
import { version } from './base/version.ts';
import { rootCommand } from './commands.ts';
import { complete } from './completion/command.ts';

/** Moves global flags behind the command. kubectl accepts them first, as in `kubectl quorum -n demo-alpha status`. */
function commandFirst(args: readonly string[]): string[] {
  let at = 0;
  for (;;) {
    const word = args[at] ?? '';
    if (/^(-n|--namespace|--context|--kubeconfig)$/.test(word)) at += 2;
    else if (/^(-A$|--all-namespaces$|-n.|--(namespace|context|kubeconfig)=)/.test(word)) at += 1;
    else return at < args.length ? [...args.slice(at), ...args.slice(0, at)] : [...args];
  }
}

async function main(args: string[]): Promise<number> {
  const [first, ...rest] = args;
  if (first === '--version' || first === 'version') {
    console.log(`kubectl-quorum ${version()}`);
    return 0;
  }
  if (first === '__complete') {
    process.stdout.write(complete((await rootCommand(rest.slice(0, -1))).definition, rest));
    return 0;
  }
  return (await rootCommand([first]))(first === 'help' ? ['--help'] : args);
}

// A closed pipe, as with `| head`, is not an error.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  void cleanUp().then(() => process.exit(process.exitCode ?? 0));
});

try {
  process.exitCode = await main(commandFirst(process.argv.slice(2)));
} catch (error) {
  console.error(`kubectl quorum: ${printableLines(explain(error))}`);
  process.exitCode = 1;
}
