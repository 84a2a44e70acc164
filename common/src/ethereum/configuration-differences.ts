import { effectiveConfiguration } from './effective-configuration.ts';
import { canonicalJson, type Json } from './genesis-json.ts';
import { isObject, type JsonObject } from './json-members.ts';

/** A setting with two values. `null` stands for a setting that is not set. */
export interface SettingDifference {
  /** Path in `config`, such as `transitions[1].blockperiodseconds`. */
  readonly setting: string;
  readonly declared: Json;
  readonly found: Json;
}

/**
 * Lists the paths of the settings in which two effective configurations differ. A list counts as one setting. The
 * genesis hash does not cover these settings, so nodes that differ still connect.
 * @param declared `config` of genesis.json
 * @param reported `protocols.eth.config` of `admin_nodeInfo`, or the configuration in a chain database
 */
export function configurationDifferences(declared: JsonObject, reported: JsonObject): string[] {
  return [...new Set(settingDifferences(declared, reported).map(({ setting }) => setting.replace(/\[.*/, '')))].sort();
}

/** Like `configurationDifferences`, but with the values and down to single list entries. */
export function settingDifferences(declared: JsonObject, found: JsonObject): SettingDifference[] {
  return differences('', effectiveConfiguration(declared).config, effectiveConfiguration(found).config);
}

function differences(setting: string, declared: Json = null, found: Json = null): SettingDifference[] {
  if (Array.isArray(declared) && Array.isArray(found)) {
    const longer = declared.length > found.length ? declared : found;
    return longer.flatMap((_, index) => differences(`${setting}[${index}]`, declared[index], found[index]));
  }
  if (isObject(declared) && isObject(found)) {
    const keys = Object.keys({ ...declared, ...found }).sort();
    return keys.flatMap((key) => differences(setting ? `${setting}.${key}` : key, declared[key], found[key]));
  }
  return canonicalJson(declared) === canonicalJson(found) ? [] : [{ setting, declared, found }];
}
