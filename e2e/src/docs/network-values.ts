/** Edits a values file of the network chart as a reader of the manual does. */
import { readFile, writeFile } from 'node:fs/promises';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { parse, stringify } from 'yaml';
import { blocksUnder } from './page.ts';

/** Values of the chart. They hold fields of any resource, so they are as loosely typed as a manifest. */
export type Values = Manifest;

/** The README's values for three banks, and its command that installs them from banks.yaml. */
export function readmeNetwork(): { readonly values: string; readonly install: string } {
  const block = (language: string, text: string): string =>
    blocksUnder('../README.md', 'quorum-operator', language).find((one) => one.includes(text))!;
  return { values: block('yaml', 'name: banks'), install: block('sh', 'charts/quorum-network') };
}

export async function editValues(file: string, edit: (values: Values) => unknown): Promise<void> {
  const values: Values = parse(await readFile(file, 'utf8'));
  await edit(values);
  await writeFile(file, stringify(values, { compat: 'yaml-1.1', aliasDuplicateObjects: false }));
}

/** Sets the fields that the entries in a YAML text show. `host` and `consent` are removed where an entry omits them. */
export function setEntries(organizations: Values, entries: string): void {
  for (const [name, entry] of Object.entries<object>(parse(entries)))
    organizations[name] = { ...organizations[name], host: undefined, consent: undefined, ...entry };
}
