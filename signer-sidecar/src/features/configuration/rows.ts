import type { Queries } from '../../adapters/store/store.ts';
import { type Declared, NO_CONFIGURATION, versionOf } from './configuration.ts';

export interface SignerName {
  readonly organization: string;
  /** The name of the HsmSigner. */
  readonly signer: string;
}

export async function readDeclared(queries: Queries, { organization, signer }: SignerName): Promise<Declared> {
  const [row] = await queries.query<{ document: string; times: string }>(
    'SELECT document, times FROM declared_configurations WHERE organization = $1 AND signer = $2',
    [organization, signer],
  );
  if (row === undefined) return { configuration: NO_CONFIGURATION, times: {} };
  return { configuration: JSON.parse(row.document), times: JSON.parse(row.times) };
}

export async function putDeclared(
  queries: Queries,
  name: SignerName,
  { configuration, times }: Declared,
): Promise<void> {
  await queries.query(
    `INSERT INTO declared_configurations VALUES ($1, $2, $3, $4, $5)
     ON CONFLICT (organization, signer) DO UPDATE SET version = $3, document = $4, times = $5`,
    [name.organization, name.signer, versionOf(configuration), JSON.stringify(configuration), JSON.stringify(times)],
  );
}
