import { expect, it } from 'vitest';
import { containerResources } from './resources.ts';
import { resourcesInUse, settingEvents, withSettingWarnings } from './setting-warnings.ts';

const now = new Date(0);
const warned = (...sentences: string[]) => ({
  conditions: withSettingWarnings([], { CpuDefaultsMissing: sentences }, 1, now),
});

it('keeps a condition only while its warning applies', () => {
  const { conditions } = warned('One.', 'Two.');
  expect(conditions).toMatchObject([{ status: 'False', reason: 'CpuDefaultsMissing', message: 'One. Two.' }]);
  expect(withSettingWarnings(conditions, { CpuDefaultsMissing: [] }, 2, now)).toEqual([]);
});

it('records an event when a warning appears or changes, and not otherwise', () => {
  expect(settingEvents(undefined, warned('One.'))).toMatchObject([{ type: 'Warning', reason: 'CpuDefaultsMissing' }]);
  expect(settingEvents(warned('One.'), warned('Two.'))).toHaveLength(1);
  expect(settingEvents(warned('One.'), warned('One.'))).toEqual([]);
  expect(settingEvents(warned('One.'), warned())).toEqual([]);
});

it('reserves no more CPU for the restore test of a node than the node has', () => {
  const spec = { resources: { limits: { memory: '8Gi' } } };
  const cpu = (status: ReturnType<typeof warned>) =>
    containerResources('geth', 'Production', resourcesInUse({ spec, status })).requests?.cpu;
  expect([cpu(warned('One.')), cpu(warned())]).toEqual(['20m', '2']);
});
