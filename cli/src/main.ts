import { rootCommand } from './commands.ts';
import { complete } from './completion.ts';
import { explain } from './rights.ts';
import { version } from './version.ts';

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

// `… | head` closes the pipe: nothing to complain of
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') process.exit(process.exitCode ?? 0);
  throw error;
});

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  console.error(`kubectl quorum: ${explain(error)}`);
  process.exitCode = 1;
}
