import { mentionsChain } from '@quorum-operator/common/formats/logs/envelopes.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { explain } from '../base/errors.ts';
import { cluster, clusterOptions } from '../base/options.ts';
import { printable, report } from '../base/printable.ts';
import { type Source, sourcesOf } from '../cluster/containers.ts';
import { LogStreams, type StreamOptions, streamOptions } from '../cluster/log-streams.ts';
import { allNamespacesOption } from '../cluster/namespaces.ts';
import { LEVELS, type Line, parseLine, renderLine, splitTimestamp } from './line.ts';
import { verifyCommand } from './verify.ts';

export const logs: Runnable = command({
  name: 'logs',
  usage: ['[NAME | NAMESPACE/NAME] [options]'],
  description: `Print the container logs of a QuorumNode, TesseraNode or HsmSigner, merged by time. Without NAME, print the logs of all of them. JSON log lines are parsed. With -o json, each line includes its source. logs verify reads the output of -o raw and -o json.

Permissions: list on pods and get on pods/log in the selected namespaces.`,
  examples: {
    'Follow warnings and errors from all pods in a namespace': '-n demo-alpha --level warn -f',
    'Print the last 10 minutes of gateway logs': '-n demo-alpha -c door --since 10m --tail=-1',
  },
  arguments: '[name]',
  options: {
    '-n, --namespace <NS>': 'Namespace of the resource. Default: all namespaces',
    ...allNamespacesOption,
    '--organization <NAME>': 'Select the pods of this organization',
    '--consortium <NAME>': 'Select the pods of this Consortium',
    '-c, --container <NAME>': 'Select only this container, such as geth, tessera or door (the gateway)',
    '-f, --follow': 'Stream new lines',
    '--tail <N>': ['Number of recent lines per container. Use --tail=-1 for all lines', '50'],
    '--since <DURATION>': 'Print only lines newer than this duration, such as 90s, 1h30m or 1w',
    '--level <LEVEL>': { help: 'Minimum log level', choices: LEVELS },
    '--grep <TEXT>': 'Print only lines that contain this text',
    '-p, --previous': 'Print the logs of the previous container instance',
    '-o, --output <FORMAT>': { help: 'Output format', choices: ['text', 'json', 'raw'] },
    ...clusterOptions,
  },
  subcommands: [verifyCommand.definition],
  async run(values, [target]) {
    const [first, second] = (target ?? '').split('/') as [string, string | undefined];
    const minLevel = LEVELS.indexOf(values.level);
    const options = streamOptions(values);
    const client = cluster(values);
    const streams = new LogStreams(values.kubeconfig, values.context);
    try {
      const sources = await sourcesOf(client, {
        namespace: second !== undefined ? first : values['all-namespaces'] ? undefined : values.namespace,
        name: target === undefined ? undefined : (second ?? first),
        organization: values.organization,
        consortium: values.consortium,
        container: values.container,
      });
      const matches = (line: Line, text: string) =>
        LEVELS.indexOf(line.level) >= minLevel && (values.grep === undefined || text.includes(values.grep));
      const show = (source: Source, line: Line, text: string) =>
        process.stdout.write(`${formatted(source, line, text, values.output)}\n`);
      return await print(streams, sources, options, matches, show, values.output !== 'text');
    } finally {
      await Promise.all([client.close(), streams.close()]);
    }
  },
});

type Show = (source: Source, line: Line, text: string) => void;

/**
 * Prints the lines, sorted by time unless following. An unreadable container does not block the others.
 * @param keepsOrder whether each container's lines stay in the order of their hash chain. A ledger line has the time of
 * its block, which is earlier.
 */
async function print(
  streams: LogStreams,
  sources: readonly Source[],
  options: StreamOptions,
  matches: (line: Line, text: string) => boolean,
  show: Show,
  keepsOrder: boolean,
): Promise<number> {
  const read: { source: Source; line: Line; text: string; time: number }[] = [];
  let failed = 0;
  await Promise.all(
    sources.map(async (source) => {
      let written = 0;
      try {
        for await (const text of streams.lines(source, options)) {
          const line = parseLine(text);
          if (!matches(line, text)) continue;
          written = Math.max(written, Date.parse(splitTimestamp(text).runtimeTime) || 0);
          if (options.follow) show(source, line, text);
          else read.push({ source, line, text, time: keepsOrder ? written : Date.parse(line.time) || 0 });
        }
      } catch (error) {
        failed += 1;
        report(`${source.namespace}/${source.pod}/${source.container}: ${explain(error)}`);
      }
    }),
  );
  read.sort((a, b) => a.time - b.time);
  for (const { source, line, text } of read) show(source, line, text);
  return failed === sources.length ? 1 : 0;
}

function formatted(source: Source, line: Line, text: string, output: 'text' | 'json' | 'raw'): string {
  if (output === 'raw') return text;
  if (output === 'json') {
    // The hash chain covers the original bytes.
    const raw = mentionsChain(text) ? splitTimestamp(text).content : undefined;
    return printable(JSON.stringify({ ...source, ...line, raw }));
  }
  return renderLine(`${source.namespace}/${source.pod}/${source.container}`, line);
}
