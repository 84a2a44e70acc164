/** `node tools/src/monitoring/generate.ts` writes the rule file, runbooks, docs/alerts.md and dashboards. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { alerts } from './alerts.ts';
import { dashboards } from './dashboards.ts';
import { alertsPage, ruleFile, runbookOf, runbookPage } from './rules.ts';

/** Content by path in the repository. */
export function generatedFiles(): Map<string, string> {
  const files = new Map([
    ['charts/quorum-operator/files/alerts.yaml', ruleFile()],
    ['docs/alerts.md', alertsPage()],
  ]);
  for (const alert of alerts) files.set(runbookOf(alert.name), runbookPage(alert));
  for (const { uid, ...rest } of dashboards) {
    files.set(`charts/quorum-operator/files/dashboards/${uid}.json`, `${JSON.stringify({ uid, ...rest }, null, 2)}\n`);
  }
  return files;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const [path, content] of generatedFiles()) {
    mkdirSync(dirname(join(repository, path)), { recursive: true });
    writeFileSync(join(repository, path), content);
  }
}
