import {
  effectiveConfiguration,
  type SettingsFrom,
  type TimingFlags,
} from '@quorum-operator/common/ethereum/effective-configuration.ts';
import type { JsonObject } from '@quorum-operator/common/ethereum/json-members.ts';

export type { SettingsFrom };

export function consensusSettings(config: JsonObject, flags?: TimingFlags): SettingsFrom[] {
  return [...effectiveConfiguration(config, flags).consensus];
}
