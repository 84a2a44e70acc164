import { expect, it } from 'vitest';
import { settingEvents, withSettingWarnings } from './setting-warnings.ts';

const now = new Date(0);
const warned = (...sentences: string[]) => ({
  conditions: withSettingWarnings([], { QuantityImplausible: sentences }, 1, now),
});

it('keeps a condition only while its warning applies', () => {
  const { conditions } = warned('One.', 'Two.');
  expect(conditions).toMatchObject([{ status: 'False', reason: 'QuantityImplausible', message: 'One. Two.' }]);
  expect(withSettingWarnings(conditions, { QuantityImplausible: [] }, 2, now)).toEqual([]);
});

it('records an event when a warning appears or changes, and not otherwise', () => {
  expect(settingEvents(undefined, warned('One.'))).toMatchObject([{ type: 'Warning', reason: 'QuantityImplausible' }]);
  expect(settingEvents(warned('One.'), warned('Two.'))).toHaveLength(1);
  expect(settingEvents(warned('One.'), warned('One.'))).toEqual([]);
  expect(settingEvents(warned('One.'), warned())).toEqual([]);
});
