import { expect, it } from 'vitest';
import { containerResources } from './resources.ts';

it.each([
  ['nothing', undefined, { requests: { cpu: '1', memory: '2Gi' }, limits: { cpu: '1', memory: '2Gi' } }],
  ['only a CPU limit', { limits: { cpu: '4' } }, { limits: { cpu: '4', memory: '2Gi' } }],
  ['large requests', { requests: { memory: '3Gi' } }, { requests: { memory: '3Gi' }, limits: { memory: '3Gi' } }],
  ['small requests', { requests: { memory: '1Gi' } }, { requests: { memory: '1Gi' }, limits: { memory: '2Gi' } }],
  ['a memory limit', { limits: { memory: '1536Mi' } }, { limits: { memory: '1536Mi' } }],
])('Tessera has a memory limit when its spec sets %s', (_, provided, expected) => {
  expect(containerResources('tessera', 'Production', provided)).toEqual(expected);
});
