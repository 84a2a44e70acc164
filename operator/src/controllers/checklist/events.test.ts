import type { ScopeVerdict } from '@quorum-operator/common/api/checklist-report.ts';
import { expect, it } from 'vitest';
import { eventsOf } from './events.ts';
import type { VerdictChange } from './report.ts';

const scope = (verdict: ScopeVerdict['verdict'], change: Partial<ScopeVerdict> = {}): ScopeVerdict => ({
  kind: 'QuorumNode',
  namespace: 'demo-alpha',
  name: 'alpha-member',
  verdict,
  reason: 'words of the control',
  evidence: '',
  maxAgeSeconds: 60,
  ...change,
});
const failed: VerdictChange = {
  id: 'host.dos',
  from: 'Pass',
  to: 'Fail',
  scope: scope('Fail', { remedy: 'Do this.' }),
};
const document = scope('Attested', { kind: 'Document', name: 'joining' });
const attested: VerdictChange = { id: 'consortium.documents', from: 'NotApplicable', to: 'Attested', scope: document };

it('each verdict change has an event with the control, both verdicts, the reason and the remedy', () => {
  expect(eventsOf([failed, attested])).toEqual([
    {
      scope: failed.scope,
      note: {
        type: 'Warning',
        reason: 'ControlFailed',
        message: 'host.dos: words of the control (changed from Pass to Fail). Do this.',
        action: 'Check',
      },
    },
    {
      scope: document,
      note: {
        type: 'Normal',
        reason: 'ControlPassed',
        message:
          'consortium.documents for document joining: words of the control (changed from NotApplicable to Attested)',
        action: 'Check',
      },
    },
  ]);
});

it('many changes are merged into one Consortium event, separately for failures and passes', () => {
  const good = Array.from({ length: 40 }, () => ({ ...attested, from: 'Fail', to: 'Pass', scope: scope('Pass') }));
  const [first, second, ...others] = eventsOf([...good, failed, ...good]);
  expect(first).toMatchObject({ scope: failed.scope, note: { type: 'Warning' } });
  expect(second).toEqual({
    note: {
      type: 'Normal',
      reason: 'ControlPassed',
      message:
        '80 verdicts changed: consortium.documents from Fail to Pass (80). The ChecklistReport has the objects and reasons.',
      action: 'Check',
    },
  });
  expect(others).toEqual([]);
  const broken = Array.from({ length: 11 }, () => failed);
  expect(eventsOf(broken)).toMatchObject([{ note: { type: 'Warning', reason: 'ControlFailed' } }]);
});
