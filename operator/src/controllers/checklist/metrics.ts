import type { ChecklistReportContent } from '@quorum-operator/common/api/checklist-report.ts';
import { Gauge, type Registry } from 'prom-client';
import { scopeName } from './report.ts';

/** Latest report per consortium. */
export type Latest = ReadonlyMap<string, ChecklistReportContent>;

export function checklistMetrics(registry: Registry, latest: Latest): void {
  const verdict: Gauge = new Gauge({
    name: 'quorum_control_verdict',
    help: 'Current verdict of each security checklist control for each object. The value is always 1.',
    labelNames: ['consortium', 'control', 'scope', 'verdict'],
    registers: [registry],
    collect: () => {
      verdict.reset();
      for (const [consortium, { controls }] of latest) {
        for (const { id, scopes } of controls) {
          for (const scope of scopes)
            verdict.set({ consortium, control: id, scope: scopeName(scope), verdict: scope.verdict }, 1);
        }
      }
    },
  });
}
