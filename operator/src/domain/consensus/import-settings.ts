import {
  effectiveConfiguration,
  type SettingsFrom,
  type TimingFlags,
} from '@quorum-operator/common/ethereum/effective-configuration.ts';
import type { JsonObject } from '@quorum-operator/common/ethereum/json-members.ts';

export type { SettingsFrom };

/** Lists the consensus settings of a chain configuration at block 0 and at each block where they change. */
export function consensusSettings(config: JsonObject, flags?: TimingFlags): SettingsFrom[] {
  return [...effectiveConfiguration(config, flags).consensus];
}
