/** Writes the page's API types for `npm run check`. Only this workspace has the TypeScript 5 that the generator needs. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { OPENAPI_URL } from '@quorum-operator/signer-sidecar/test/gateway/openapi-fixture.ts';
import openapiTS, { astToString } from 'openapi-typescript';

mkdirSync(join(repository, 'page/dist'), { recursive: true });
writeFileSync(join(repository, 'page/dist/openapi.ts'), astToString(await openapiTS(OPENAPI_URL)));
