import { readFile, writeFile } from 'node:fs/promises';
import type { ChecklistReport } from '@quorum-operator/common/api/checklist-report.ts';
import { CHECKLISTREPORTS, CONSORTIUMS } from '@quorum-operator/common/api/resources.ts';
import type { SignedReport } from '@quorum-operator/common/formats/audit/report.ts';
import { command, oneOf, type Runnable, type ValuesOf } from '../base/command-line.ts';
import { accessOf, cluster } from '../base/options.ts';
import { printableJson, printableLines } from '../base/printable.ts';
import { readFreshness } from '../cluster/freshness.ts';
import { listReadable } from '../cluster/read.ts';
import { readSignerKeys } from '../cluster/signer-keys.ts';
import { GatewayError } from '../gateway/client.ts';
import { type GatewayValues, gatewayOptions, withGateway } from '../gateway/options.ts';
import { renderBrief } from './brief.ts';
import { renderHtml } from './html.ts';
import { renderVerified, sha256, signedFooter, unsignedFooter, verifyPage } from './signature.ts';
import { renderMarkdown, renderText } from './text.ts';
import { buildView, type ChecklistView, passes, STALE } from './view.ts';

const options = {
  '--control <ID>': ['Show only this control, or a group such as host', []],
  '--failing': 'Show only failing controls',
  '--exit-code': 'Exit with 1 if a selected control fails or the report is stale',
  '-o, --output <FORMAT>': { help: 'Output format', choices: ['text', 'json', 'markdown', 'html', 'wide'] },
  '--to <FILE>': 'Write to this file instead of standard output',
  '--sign': "Sign the HTML report with a signer's service token. Needs the scope reports:sign",
  '--key <KEY>': ["For verify: the organization's public key, as a PEM file or as 0x04 and 128 hex digits", []],
  '--signer <NAME>': 'Name of the HsmSigner that signs. For verify: use its current keys',
  '-A, --all-namespaces':
    'Accepted for compatibility with kubectl. A report always covers all namespaces of its Consortium',
  ...gatewayOptions,
} as const;

type Values = ValuesOf<typeof options>;

export const checklist: Runnable = command({
  name: 'checklist',
  usage: ['[CONSORTIUM] [options]', 'verify FILE [--key KEY]'],
  description: `Show the security checklist. The default output has one line per control, with failures first, and lists each remedy once. It is limited to 90 lines per Consortium. -o wide prints one line per control and object. The json, markdown and html formats add the evidence. The HTML report is a single file without scripts.

To verify a report later, record status.service.publicKey of the HsmSigner while you trust the cluster.

Permissions: list on checklistreports. --sign needs access to the gateway (docs/gateway-access.md). verify with --signer needs get on hsmsigners in the signer's namespace.`,
  examples: {
    'Show only the failing controls': 'demo --failing',
    'Write a signed HTML report': 'demo -o html --to report.html --sign -n demo-alpha --token-file token.jwt',
  },
  arguments: '[consortium...]',
  actions: { 'verify FILE': 'Verify a signed HTML report offline. Exits with 1 if it was modified.' },
  options,
  async run(values, positionals) {
    if (positionals[0] === 'verify') return verify(positionals.slice(1), values);
    const [name, ...more] = positionals;
    if (more.length > 0) throw new Error('too many arguments. Usage: kubectl quorum checklist [CONSORTIUM]');
    const { output } = values;
    if (values.sign && output !== 'html') throw new Error('--sign needs --output html');
    const selection = { controls: values.control, failing: values.failing };
    const now = new Date();
    const { reports, stopped, server } = await read(values, name);
    const views = reports
      .map((report) => buildView(report, now, selection))
      .map((view) => ({ ...view, server, stale: view.stale ?? stopped }));
    if (output === 'html' && views.length > 1) {
      throw new Error(
        `an HTML report covers one Consortium. Name one of these: ${views.map(({ consortium }) => consortium).join(', ')}`,
      );
    }
    const text = await render(views, output, values);
    if (values.to === undefined) process.stdout.write(text);
    else await writeFile(values.to, text);
    return values['exit-code'] && !views.every(passes) ? 1 : 0;
  },
});

/** `stopped` is a staleness warning, set if the operator has stopped. */
async function read(
  values: Values,
  name: string | undefined,
): Promise<{ reports: ChecklistReport[]; stopped: string | undefined; server: string }> {
  const access = accessOf(values.kubeconfig, values.context);
  const client = cluster(values, access);
  try {
    const { items } = await client.listAll(CHECKLISTREPORTS);
    const found = items.filter(({ metadata }) => name === undefined || metadata.name === name);
    if (found.length > 0) {
      const { operator } = await readFreshness(client, (await listReadable(client, CONSORTIUMS)).items);
      if (operator.state === 'unknown') console.error(`The report may be stale: ${printableLines(operator.message)}`);
      const stopped = operator.state === 'stopped' ? `${STALE} ${operator.message}` : undefined;
      return { reports: found, stopped, server: new URL((await access.current()).server).host };
    }
    const which = name === undefined ? 'no ChecklistReport' : `no ChecklistReport ${name}`;
    throw new Error(`found ${which}. The operator writes the report about a minute after a Consortium is created`);
  } finally {
    await client.close();
  }
}

async function render(views: readonly ChecklistView[], output: string, values: Values): Promise<string> {
  if (output === 'json') return printableJson(views.length === 1 ? views[0] : views);
  if (output === 'markdown') return printableLines(views.map(renderMarkdown).join('\n'));
  if (output === 'text') return printableLines(views.map(renderBrief).join('\n'));
  if (output === 'wide') return printableLines(views.map(renderText).join('\n'));
  const page = renderHtml(views[0]!);
  return `${page}${values.sign ? signedFooter(await sign(sha256(page), values)) : unsignedFooter}`;
}

async function sign(digest: string, values: GatewayValues): Promise<SignedReport> {
  try {
    return await withGateway(values, (gateway) =>
      gateway.call<SignedReport>('POST', '/v1/reports/sign', { sha256: digest }),
    );
  } catch (error) {
    if (error instanceof GatewayError && error.reason === 'method_not_exposed') {
      throw new Error('this signer has no service token, so it cannot sign reports', { cause: error });
    }
    throw error;
  }
}

async function verify([file, ...more]: string[], values: Values): Promise<number> {
  if (file === undefined || more.length > 0)
    throw new Error('expected one file. Usage: kubectl quorum checklist verify FILE --key KEY');
  const output = oneOf('output', values.output, ['text', 'json']);
  const providedKeys = await Promise.all(values.key.map((key) => (key.startsWith('0x') ? key : readFile(key, 'utf8'))));
  const { signer, namespace } = values;
  if ((signer === undefined) !== (namespace === undefined))
    throw new Error('--signer NAME and -n NAMESPACE must be given together');
  const signerKeys = signer === undefined ? [] : await readSignerKeys(cluster(values), `${namespace}/${signer}`);
  const found = verifyPage(await readFile(file), [...providedKeys, ...signerKeys]);
  process.stdout.write(output === 'json' ? printableJson(found) : renderVerified(found));
  return found.ok ? 0 : 1;
}
