/** `npm run release`: see docs/release.md. */
import { join } from 'node:path';
import { consoleOutput } from '../demo/output.ts';
import { parseOptions, USAGE } from './options.ts';
import { release } from './release.ts';

async function main(args: string[]): Promise<void> {
  if (args.includes('--help')) return console.log(USAGE);
  // npm runs scripts in the repository; INIT_CWD is where the user typed the command.
  const options = parseOptions(args, process.env.INIT_CWD ?? process.cwd());
  const output = consoleOutput();
  const { version, platforms, omitted, chart, networkChart, files } = await release(options, output.line);
  output.step(`Release ${version} for ${platforms.join(' and ')}`);
  for (const line of omitted) output.line(`WARNING: ${line}`);
  const plain = options.registry.plainHttp ? ' --plain-http' : '';
  output.block(
    [
      `Files: ${options.out} (install.yaml, the SBOM and the JSON schemas are also in ${files})`,
      'Install with one of:',
      `  helm install quorum-operator ${chart.url} --version ${chart.version} -n quorum-system --create-namespace${plain}`,
      `  kubectl apply --server-side -f ${join(options.out, 'install.yaml')}`,
      `The chart for networks is ${networkChart.url}`,
    ].join('\n'),
  );
}

await main(process.argv.slice(2)).catch((error: Error) => {
  console.error(`release: ${error.message}`);
  process.exitCode = 1;
});
