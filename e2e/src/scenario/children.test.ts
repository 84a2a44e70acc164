import { KEY_LABEL } from '@quorum-operator/operator/domain/tessera/key-names.ts';
import { expect, test } from 'vitest';
import { type Child, comparable } from './children.ts';

const object = (kind: string, name: string, instance: string, labels: Record<string, string> = {}): Child => ({
  kind,
  metadata: { namespace: 'org-alpha', name, labels: { 'app.kubernetes.io/instance': instance, ...labels } },
});
const key = (instance: string) => object('Secret', `${instance}-key`, instance, { [KEY_LABEL]: 'default' });
const names = (lines: string[]) => lines.map((line) => JSON.parse(line).name);

test('omits the keys of a deleted TesseraNode, and nothing else', () => {
  const children = [key('here'), key('gone'), object('Service', 'gone', 'gone'), object('Secret', 'gone-tls', 'gone')];
  const tesseras = [object('TesseraNode', 'here', '')];
  expect(names(comparable(children, tesseras, 'demo'))).toEqual(['gone-tls', 'here-key', 'gone']);
});

test('omits the key, peer Service and claim of a deleted QuorumNode, and nothing else', () => {
  const labels = { 'app.kubernetes.io/name': 'goquorum' };
  const children = ['here', 'gone'].flatMap((node) => [
    object('PersistentVolumeClaim', `data-${node}-0`, node, labels),
    object('Secret', `${node}-nodekey`, node, labels),
    object('Service', `${node}-p2p`, node, labels),
    object('StatefulSet', node, node, labels),
  ]);
  const nodes = [object('QuorumNode', 'here', ''), object('TesseraNode', 'gone', '')];
  expect(names(comparable(children, nodes, 'demo'))).toEqual([
    'data-here-0',
    'here-nodekey',
    'here-p2p',
    'gone',
    'here',
  ]);
});

test('treats networks as equal if only their names, keys and digests differ', () => {
  const digest = 'a'.repeat(64);
  const of = (consortium: string, more: string) =>
    comparable([object('ConfigMap', `${consortium}-genesis`, more)], [], consortium);
  expect(of('demo', digest)).toEqual(of('other', 'b'.repeat(64)));
  expect(of('demo', `${'k'.repeat(43)}=`)).toEqual(of('demo', `${'+'.repeat(43)}=`));
  expect(of('demo', 'one')).not.toEqual(of('demo', 'another'));
});
