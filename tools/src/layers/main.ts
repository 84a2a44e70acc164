/** Checks the import rules; part of `npm run check`. */
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { importViolations } from './violations.ts';

const violations = await importViolations(repository);
for (const violation of violations) console.error(violation);
if (violations.length > 0) process.exitCode = 1;
