import { canonicalJson } from '../consensus/canonical-json.ts';
import { effectiveConfiguration } from '../consensus/effective-configuration.ts';
import { isObject, type JsonObject } from '../consensus/json-members.ts';

/**
 * The paths of the settings in which two effective configurations differ. The genesis hash does not cover them, so nodes that differ still connect.
 * @param declared `config` of genesis.json
 * @param reported `protocols.eth.config` of `admin_nodeInfo`, or the configuration in a chain database
 */
export function configurationDifferences(declared: JsonObject, reported: JsonObject): string[] {
  return differences(effectiveConfiguration(declared).config, effectiveConfiguration(reported).config).sort();
}

function differences(declared: JsonObject, reported: JsonObject): string[] {
  return Object.keys({ ...declared, ...reported }).flatMap((key) => {
    const [one = null, other = null] = [declared[key], reported[key]];
    if (isObject(one) && isObject(other)) return differences(one, other).map((inner) => `${key}.${inner}`);
    return canonicalJson(one) === canonicalJson(other) ? [] : [key];
  });
}
