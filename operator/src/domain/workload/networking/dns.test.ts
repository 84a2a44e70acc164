import { dnsFailure } from '@quorum-operator/common/contracts/dns.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { expect, test } from 'vitest';
import { blameDns, dnsCondition } from './dns.ts';

const servers = ['10.96.0.10'];
const report = (reachable: boolean) => ({ pod: 'a-0', dns: { reachable, servers } });
const exited = (message: string, ready = false) =>
  ({ status: { initContainerStatuses: [{ ready, lastState: { terminated: { message } } }] } }) as unknown as Pod;
const known = [{ type: 'DnsReachable' }];

test.each([
  ['no report yet', dnsCondition([], [{ pod: 'a-0' }]), undefined],
  ['an earlier report but no current one', dnsCondition(known, []), 'NotObserved'],
  ['a reachable DNS server', dnsCondition([], [report(true)]), 'DnsAnswers'],
  ['one of two pods unable to reach DNS', dnsCondition([], [report(true), report(false)]), 'DnsUnreachable'],
  ['an init container without DNS', dnsCondition([], [], [exited(dnsFailure('a-0', servers))]), 'DnsUnreachable'],
  [
    'an init container that has since succeeded',
    dnsCondition([], [], [exited(dnsFailure('a-0', servers), true)]),
    undefined,
  ],
  ['an init container that failed for another reason', dnsCondition([], [], [exited('KeyRefused')]), undefined],
])('computes condition DnsReachable for %s', (_, [condition], reason) => {
  expect(condition?.reason).toBe(reason);
});

test('blames DNS only for a pod that already has a problem', () => {
  const starting = { kind: 'progressing', reason: 'PodStarting', message: 'Pod a-0 is starting.' } as const;
  const broken = dnsCondition([], [report(false)]);
  expect(blameDns(undefined, broken)).toBeUndefined();
  expect(blameDns(starting, dnsCondition([], [report(true)]))).toBe(starting);
  expect(blameDns(starting, broken)).toMatchObject({
    reason: 'DnsUnreachable',
    message: expect.stringMatching(/a-0 .*10\.96\.0\.10.*networkPolicy\.dns\. Pod a-0 is starting/),
  });
});
