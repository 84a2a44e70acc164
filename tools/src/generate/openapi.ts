/** `node tools/src/generate/openapi.ts` writes docs/reference/signer-openapi.json. */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { openApiDocument } from '@quorum-operator/signer-sidecar/server/signer/openapi.ts';
import { signerRoutes } from '@quorum-operator/signer-sidecar/server/signer/routes.ts';

export const OPENAPI_FILE = join(
  dirname(fileURLToPath(import.meta.url)),
  '../../../docs/reference/signer-openapi.json',
);

/** Routes describe themselves, so their dependencies can be empty. */
export function openApiText(): string {
  const nothing = {} as never;
  const routes = signerRoutes({
    context: nothing,
    tickets: nothing,
    changes: nothing,
    users: nothing,
    reportKey: nothing,
  });
  return `${JSON.stringify(openApiDocument(routes), null, 2)}\n`;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) writeFileSync(OPENAPI_FILE, openApiText());
