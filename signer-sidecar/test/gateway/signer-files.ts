/** The files of ConfigMap `<signer>-policies`, without which a gateway signs nothing. */
import { existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { GatewayConfigInput } from '@quorum-operator/common/contracts/gateway-config.ts';
import { DATABASE_FILE } from '@quorum-operator/common/contracts/signer-database.ts';
import {
  ACCOUNTS_FILE,
  accountsDocument,
  POLICIES_FILE,
  policiesDocument,
} from '@quorum-operator/common/policies/document.ts';

type SignerInput = NonNullable<GatewayConfigInput['signer']>;

export type TestSigner = Omit<SignerInput, 'policiesFile'> & { policiesFile?: string };

/**
 * Writes the files that the test has not written. Without `policiesFile`, the signer has no policies.
 *
 * Only a database in memory may be created, so call `migrateDatabase` for a Postgres. A gateway that may create its
 * database and finds a used one, as after a restart, signs nothing until the next block.
 */
export function withSignerFiles(signer: TestSigner, directory: string): SignerInput {
  const { accounts, database, policiesFile = withoutPolicies(directory) } = signer;
  const create = database.kind === 'embedded' && database.directory === 'memory://';
  const files = {
    [ACCOUNTS_FILE]: accountsDocument(accounts),
    [DATABASE_FILE]: JSON.stringify({ create, closed: false }),
  };
  for (const [name, text] of Object.entries(files)) {
    const path = join(dirname(policiesFile), name);
    if (!existsSync(path)) writeFileSync(path, text);
  }
  return { ...signer, policiesFile };
}

function withoutPolicies(directory: string): string {
  const file = join(mkdtempSync(join(directory, 'policies-')), POLICIES_FILE);
  writeFileSync(file, policiesDocument([]));
  return file;
}
