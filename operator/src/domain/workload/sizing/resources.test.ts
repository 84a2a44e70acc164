import { expect, it } from 'vitest';
import { containerResources } from './resources.ts';

it.each([
  ['nothing', undefined, { cpu: '1', memory: '2Gi' }, { cpu: '1', memory: '2Gi' }],
  ['empty requests', { requests: {} }, { cpu: '1', memory: '2Gi' }, { cpu: '1', memory: '2Gi' }],
  ['only a CPU limit', { limits: { cpu: 4 } }, { memory: '2Gi' }, { cpu: '4', memory: '2Gi' }],
  ['only a CPU request', { requests: { cpu: 4 } }, { cpu: '4', memory: '2Gi' }, { memory: '2Gi' }],
  ['a CPU request of 0', { requests: { cpu: 0 } }, { cpu: '0', memory: '2Gi' }, { memory: '2Gi' }],
  ['large requests', { requests: { memory: '3Gi' } }, { cpu: '1', memory: '3Gi' }, { cpu: '1', memory: '3Gi' }],
  ['small requests', { requests: { memory: '1Gi' } }, { cpu: '1', memory: '1Gi' }, { cpu: '1', memory: '2Gi' }],
  ['a memory limit', { limits: { memory: '1536Mi' } }, { cpu: '1' }, { cpu: '1', memory: '1536Mi' }],
])('merges the defaults per resource when the spec of Tessera sets %s', (_, provided, requests, limits) => {
  expect(containerResources('tessera', 'Production', provided)).toEqual({ requests, limits });
});
