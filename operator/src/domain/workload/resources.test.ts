import { expect, it } from 'vitest';
import { containerResources } from './resources.ts';

it.each([
  ['nothing', undefined, { requests: { cpu: '1', memory: '2Gi' }, limits: { cpu: '1', memory: '2Gi' } }],
  ['CPU alone', { limits: { cpu: '4' } }, { limits: { cpu: '4', memory: '2Gi' } }],
  ['large requests', { requests: { memory: '3Gi' } }, { requests: { memory: '3Gi' }, limits: { memory: '3Gi' } }],
  ['small requests', { requests: { memory: '1Gi' } }, { requests: { memory: '1Gi' }, limits: { memory: '2Gi' } }],
  ['a limit', { limits: { memory: '1536Mi' } }, { limits: { memory: '1536Mi' } }],
])('a transaction manager has a limit of memory where the resource says %s', (_, given, wanted) => {
  expect(containerResources('tessera', 'Production', given)).toEqual(wanted);
});
