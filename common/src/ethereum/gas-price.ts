import type { ChainConfig } from './genesis-schema.ts';

/** Whether GoQuorum accepts gas prices in `block` and in all later blocks (params.IsGasPriceEnabled). */
export function gasHasPrice({ enableGasPriceBlock, transitions = [] }: ChainConfig, block: number): boolean {
  if (enableGasPriceBlock !== undefined && enableGasPriceBlock <= block) return true;
  const lastFree = transitions.findLastIndex(({ gasPriceEnabled }) => gasPriceEnabled === false);
  return transitions.slice(lastFree + 1).some((transition) => transition.gasPriceEnabled && transition.block! <= block);
}
