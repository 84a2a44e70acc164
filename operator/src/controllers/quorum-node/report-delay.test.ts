import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { expect, it } from 'vitest';
import type { Verdict } from '../../runtime/conditions.ts';
import { REPORT_DELAY_SECONDS, secondsUntilReport } from './report-delay.ts';

const created = '2026-01-01T00:00:00Z';
const after = (seconds: number) => new Date(Date.parse(created) + seconds * 1000);
const node = (status?: object) => ({ metadata: { creationTimestamp: created }, status }) as unknown as QuorumNode;
const verdict = (kind: 'progressing' | 'stalled', reason: string) => ({ kind, reason, message: 'm' }) as Verdict;
const waits = verdict('progressing', 'DirectoryNotReady');

it("delays reporting a new node's wait for the operator until the grace period ends", () => {
  expect(secondsUntilReport(node({ observedGeneration: -1 }), waits, after(2.5))).toBe(REPORT_DELAY_SECONDS - 2);
  expect(secondsUntilReport(node(), waits, after(REPORT_DELAY_SECONDS - 0.1))).toBe(1);
  expect(secondsUntilReport(node(), waits, after(REPORT_DELAY_SECONDS))).toBe(0);
});

it.each<[string, object | undefined, Verdict, Date]>([
  ['a wait for a resource that the user must create', undefined, verdict('progressing', 'SignerNotFound'), after(1)],
  ['a stalled verdict', undefined, verdict('stalled', 'KeyLost'), after(1)],
  ['a wait of a node that already has conditions', { conditions: [{ type: 'Ready' }] }, waits, after(1)],
  ['a wait of a node whose creation time is in the future', undefined, waits, after(-1)],
])('reports %s immediately', (_, status, result, now) => {
  expect(secondsUntilReport(node(status), result, now)).toBe(0);
});
