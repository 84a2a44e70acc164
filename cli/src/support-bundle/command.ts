import { type FileHandle, open, rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { type TarFile, writeTar } from '@quorum-operator/common/formats/backup/tar.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { cluster, clusterOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { count } from '../base/table.ts';
import { readFreshness } from '../cluster/freshness.ts';
import { LogStreams, streamOptions } from '../cluster/log-streams.ts';
import { namespaceOptions, namespacesOf } from '../cluster/namespaces.ts';
import { Collector, type Omission } from './collect.ts';
import { type BundleFile, bundleFiles } from './files.ts';
import { credentialsIn } from './redact-object.ts';
import { Redactor } from './redact-text.ts';

const OMISSIONS_SHOWN = 10;

export const supportBundle: Runnable = command({
  name: 'support-bundle',
  usage: ['[options]'],
  description: `Write resources, events, versions and container logs, including the operator's, to one .tar.gz archive.

The archive contains no Secret. Values of variables, arguments and other programs' annotations are removed, as is text in the form of a credential. Logs still show accounts, transactions, user names and addresses. See docs/troubleshooting.md.

Permissions: list on the custom resources, workloads, Services, ConfigMaps, events, Leases and nodes, and get on namespaces and pods/log. What you cannot read is reported and skipped. --check-secrets needs list on secrets.`,
  examples: {
    'Collect all networks': '--to bundle.tar.gz',
    'Collect the last two hours of one organization': '-n demo-alpha --since 2h',
  },
  options: {
    '--to <FILE>': 'Write to this new file. Default: quorum-support-TIME.tar.gz',
    ...namespaceOptions,
    '--operator-namespace <NS>': 'Namespace of the operator. Default: detected',
    '--tail <N>': ['Number of recent lines per container. Use --tail=-1 for all lines', '20000'],
    '--since <DURATION>': 'Include only lines newer than this duration, such as 90s, 1h30m or 1w',
    '--check-secrets':
      'Also read the Secrets of these namespaces into memory, and remove their values wherever they occur',
    ...clusterOptions,
  },
  async run(values) {
    const namespaces = namespacesOf(values);
    const logOptions = streamOptions({ ...values, follow: false, previous: false });
    const now = new Date();
    const folder = `quorum-support-${now.toISOString().replace(/[-:]|\.\d+/g, '')}`;
    const path = values.to ?? `${folder}.tar.gz`;
    const client = cluster(values);
    const streams = new LogStreams(values.kubeconfig, values.context);
    try {
      const kubernetes = await client.send({ method: 'GET', path: '/version' });
      const collector = new Collector(client);
      await collector.collect({ namespaces, operatorNamespace: values['operator-namespace'] });
      if (collector.objects.length === 0) throw new Error(`nothing could be collected: ${collector.omitted[0]?.why}`);
      const redactor = new Redactor();
      const secretsChecked = values['check-secrets'];
      for (const value of credentialsIn(collector.objects)) redactor.add(value);
      for (const value of secretsChecked ? await collector.secretValues() : []) redactor.add(value);
      const freshness = await readFreshness(client, [
        ...collector.of(CONSORTIUMS),
        ...collector.of(QUORUMNODES),
        ...collector.of(TESSERANODES),
        ...collector.of(HSMSIGNERS),
      ]);
      const parts = {
        collector,
        redactor,
        streams,
        logOptions,
        kubernetes,
        freshness,
        namespaces,
        secretsChecked,
        now,
      };
      await writeArchive(path, entries(folder, bundleFiles(parts)), now);
      process.stderr.write(redactor.redact(renderOmitted(collector.omitted)));
      process.stdout.write(`Wrote ${path}\n`);
      return 0;
    } finally {
      await Promise.all([client.close(), streams.close()]);
    }
  },
});

async function* entries(folder: string, files: AsyncIterable<BundleFile>): AsyncGenerator<TarFile> {
  for await (const [path, text] of files) {
    const bytes = Buffer.from(text);
    yield { path: `${folder}/${path}`, size: bytes.length, body: [bytes] };
  }
}

async function writeArchive(path: string, files: AsyncIterable<TarFile>, now: Date): Promise<void> {
  const file: FileHandle = await open(path, 'wx', 0o600).catch((error: NodeJS.ErrnoException) => {
    const problem = error.code === 'EEXIST' ? 'already exists' : `cannot be created (${error.code})`;
    throw new Error(`${path} ${problem}. Choose another file with --to`);
  });
  try {
    await pipeline(writeTar(files, now), createGzip(), file.createWriteStream());
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  }
}

function renderOmitted(omitted: readonly Omission[]): string {
  if (omitted.length === 0) return '';
  const lines = omitted.slice(0, OMISSIONS_SHOWN).map(({ what, why }) => {
    return `  ${what}: ${printable(why.split(/\. An administrator|\n/)[0]!)}\n`;
  });
  return `The bundle lacks ${count(omitted.length, 'item')}. Its bundle.json lists them all.\n${lines.join('')}`;
}
