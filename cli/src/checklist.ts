import { readFile, writeFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import type { ChecklistReport } from '@quorum-operator/operator/api/checklist-report.ts';
import { CHECKLISTREPORTS, CONSORTIUMS } from '@quorum-operator/operator/api/resources.ts';
import type { KubeObject } from '@quorum-operator/operator/kube/types.ts';
import type { SignedReport } from '@quorum-operator/signer-sidecar/audit/report.ts';
import { keysOfSigner } from './audit.ts';
import { renderHtml } from './checklist/html.ts';
import { renderVerified, sha256, signed, unsigned, verifyPage } from './checklist/signature.ts';
import { renderMarkdown, renderText } from './checklist/text.ts';
import { type ChecklistView, holds, viewOf } from './checklist/view.ts';
import { readFreshness } from './freshness.ts';
import { cluster, clusterOptions, clusterUsage, oneOf } from './options.ts';
import { listReadable } from './read.ts';
import { DoorError, SignerDoor } from './signer-door.ts';
import { type DoorValues, doorOf, tokenOf } from './signer-options.ts';

const usage = `kubectl quorum checklist [CONSORTIUM] [options]
kubectl quorum checklist verify FILE [--key KEY]

The security checklist: each control, where it holds, with evidence and its age; and what to do where it fails.

  --control ID         only this control, or those of a group (host); can be given again
  --failing            only what fails
  --exit-code          exit code 1 if anything of what is shown fails, or the report is left alone; for pipelines
  -o, --output FORMAT  text (default), json, markdown or html: a page to file, in one file and without scripts
  --to FILE            writes there in place of standard output

Signature of the organization's HSM under an HTML page
  --sign               has the page signed by the service token of a signer
  --signer NAME        the HsmSigner, in -n, --namespace NS; or --url URL, --ca-file FILE, --tls-server-name NAME
  --token-file FILE    your JWT, with scope reports:sign in it

verify: by the file alone, exit code 1 if a byte was changed
  --key KEY            the organization's public key: a PEM file, or 0x04 and 128 hex digits (status.service.publicKey of the
                       HsmSigner, noted down when you trusted it); can be given again
  --signer NAME        takes the keys from this HsmSigner, in -n, --namespace NS, as the cluster has it now

${clusterUsage}

Rights: list on checklistreports (group quorum-operator.io); with --signer, get on configmaps (--sign) or hsmsigners (verify) in its namespace.`;

const options = {
  ...clusterOptions,
  control: { type: 'string', multiple: true, default: [] as string[] },
  failing: { type: 'boolean', default: false },
  'exit-code': { type: 'boolean', default: false },
  output: { type: 'string', short: 'o', default: 'text' },
  to: { type: 'string' },
  sign: { type: 'boolean', default: false },
  signer: { type: 'string' },
  namespace: { type: 'string', short: 'n' },
  url: { type: 'string' },
  'ca-file': { type: 'string' },
  'tls-server-name': { type: 'string' },
  'token-file': { type: 'string' },
  key: { type: 'string', multiple: true, default: [] as string[] },
} as const;

type Values = ReturnType<typeof parse>['values'];

function parse(args: string[]) {
  return parseArgs({ args, allowPositionals: true, options });
}

/** `kubectl quorum checklist`. @returns the exit code */
export async function checklist(args: string[]): Promise<number> {
  const { values, positionals } = parse(args);
  if (values.help) {
    console.log(usage);
    return 0;
  }
  if (positionals[0] === 'verify') return verify(positionals.slice(1), values);
  const [name, ...more] = positionals;
  if (more.length > 0) throw new Error('write kubectl quorum checklist [CONSORTIUM]');
  const output = oneOf('output', values.output, ['text', 'json', 'markdown', 'html']);
  if (values.sign && output !== 'html') throw new Error('--sign is for pages: add --output html');
  const selection = { controls: values.control, failing: values.failing };
  const now = new Date();
  const { reports, stopped } = await read(values, name);
  const views = reports
    .map((report) => viewOf(report, now, selection))
    .map((view) => ({ ...view, stale: view.stale ?? stopped }));
  if (output === 'html' && views.length > 1) {
    throw new Error(`a page is about one network; name one of ${views.map(({ consortium }) => consortium).join(', ')}`);
  }
  const text = await rendered(views, output, values);
  if (values.to === undefined) process.stdout.write(text);
  else await writeFile(values.to, text);
  return values['exit-code'] && !views.every(holds) ? 1 : 0;
}

/** @returns the reports, and a sentence when no operator updates them */
async function read(
  values: Values,
  name: string | undefined,
): Promise<{ reports: ChecklistReport[]; stopped: string | undefined }> {
  const client = cluster(values);
  try {
    const { items } = await client.listAll<ChecklistReport & KubeObject>(CHECKLISTREPORTS);
    const found = items.filter(({ metadata }) => name === undefined || metadata.name === name);
    if (found.length > 0) {
      const { operator } = await readFreshness(client, (await listReadable(client, CONSORTIUMS)).items);
      if (operator.state === 'unknown') console.error(`The report may be stale: ${operator.message}`);
      const stopped = operator.state === 'stopped' ? `The report is stale: ${operator.message}` : undefined;
      return { reports: found, stopped };
    }
    const which = name === undefined ? 'no ChecklistReport' : `no ChecklistReport ${name}`;
    throw new Error(`there is ${which}: the operator writes one for each Consortium a minute or so after it is made`);
  } finally {
    await client.close();
  }
}

async function rendered(views: readonly ChecklistView[], output: string, values: Values): Promise<string> {
  if (output === 'json') return `${JSON.stringify(views.length === 1 ? views[0] : views, null, 2)}\n`;
  if (output === 'markdown') return views.map(renderMarkdown).join('\n');
  if (output === 'text') return views.map(renderText).join('\n');
  const page = renderHtml(views[0]!);
  return `${page}${values.sign ? signed(await sign(sha256(page), values as DoorValues)) : unsigned}`;
}

async function sign(digest: string, values: DoorValues): Promise<SignedReport> {
  const door = new SignerDoor(await doorOf(values, await tokenOf(values)));
  try {
    return await door.call<SignedReport>('POST', '/v1/reports/sign', { sha256: digest });
  } catch (error) {
    if (error instanceof DoorError && error.reason === 'method_not_exposed') {
      throw new Error('this signer has no service token, which is what signs reports', { cause: error });
    }
    throw error;
  }
}

async function verify([file, ...more]: string[], values: Values): Promise<number> {
  if (file === undefined || more.length > 0) throw new Error('write kubectl quorum checklist verify FILE --key KEY');
  const output = oneOf('output', values.output, ['text', 'json']);
  const given = await Promise.all(values.key.map((key) => (key.startsWith('0x') ? key : readFile(key, 'utf8'))));
  const { signer, namespace } = values;
  if ((signer === undefined) !== (namespace === undefined))
    throw new Error('--signer NAME and -n NAMESPACE go together');
  const ofSigner = signer === undefined ? [] : await keysOfSigner(cluster(values), `${namespace}/${signer}`);
  const found = verifyPage(await readFile(file), [...given, ...ofSigner]);
  process.stdout.write(output === 'json' ? `${JSON.stringify(found, null, 2)}\n` : renderVerified(found));
  return found.ok ? 0 : 1;
}
