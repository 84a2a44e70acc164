import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { renderHtml } from '@quorum-operator/cli/checklist/html.ts';
import { buildView } from '@quorum-operator/cli/checklist/view.ts';
import { type ChecklistReport, checklistReportDefinition } from '@quorum-operator/common/api/checklist-report.ts';
import { expect, test } from 'vitest';
import { RELEASES, recorded } from './release-fixture.ts';

test.each(RELEASES)('the ChecklistReport of release $name is valid and renders with its verdicts', (release) => {
  const report: ChecklistReport = JSON.parse(
    gunzipSync(readFileSync(recorded(release, 'checklist-report.json.gz'))).toString(),
  );
  expect(checklistReportDefinition.content.safeParse(report).error).toBeUndefined();
  const view = buildView(report, new Date(report.generatedAt));
  expect(view.summary).toMatchObject({ Pass: report.summary.pass, Fail: report.summary.fail });
  const page = renderHtml(view);
  expect(page.match(/<section class="control"/g)).toHaveLength(report.controls.length);
  const describesNetwork = !['0.1.0', '0.2.0', '0.3.0'].includes(release.name);
  expect(page.includes('<dt>Emergencies</dt><dd>Not recorded')).toBe(!describesNetwork);
});
