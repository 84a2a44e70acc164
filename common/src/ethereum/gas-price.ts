import type { ChainConfig, Transition } from './genesis-schema.ts';

/** Whether GoQuorum accepts gas prices in `block` and in all later blocks (params.IsGasPriceEnabled). */
export function gasHasPrice({ enableGasPriceBlock, transitions = [] }: ChainConfig, block: number): boolean {
  if (enableGasPriceBlock !== undefined && enableGasPriceBlock <= block) return true;
  const lastFree = transitions.findLastIndex(({ gasPriceEnabled }) => gasPriceEnabled === false);
  return transitions.slice(lastFree + 1).some((transition) => transition.gasPriceEnabled && transition.block! <= block);
}

export interface BeneficiaryFees {
  readonly firstBlock: number;
  /** Infinity if no transition ends them. */
  readonly lastBlock: number;
  /** Path of the setting that selects the beneficiary in `firstBlock`. */
  readonly setting: string;
}

/**
 * Finds the first and the last block in which gas can have a price and the fee goes to a fixed account instead of the
 * proposer (params.GetRewardAccount). Mode `fixed` without an address pays the zero address.
 */
export function beneficiaryFees(config: ChainConfig): BeneficiaryFees | undefined {
  const { qbft = {}, enableGasPriceBlock = Infinity, transitions = [] } = config;
  const isFixed = /^fixed$/i.test(qbft.beneficiaryMode ?? (qbft.miningBeneficiary ? 'fixed' : ''));
  let setting = isFixed ? `config.qbft.${qbft.miningBeneficiary ? 'miningBeneficiary' : 'beneficiaryMode'}` : undefined;
  let isPriced = false;
  let found: BeneficiaryFees | undefined;
  const steps: readonly Transition[] = [{ block: 0 }, ...transitions];
  for (const [index, { block = 0, beneficiaryMode = 'fixed', miningBeneficiary, gasPriceEnabled }] of steps.entries()) {
    if (beneficiaryMode === 'validators') setting = undefined;
    if (beneficiaryMode === 'fixed' && miningBeneficiary) setting = 'config.transitions';
    isPriced = gasPriceEnabled ?? isPriced;
    const firstBlock = isPriced ? block : Math.max(block, enableGasPriceBlock);
    const end = steps[index + 1]?.block ?? Infinity;
    if (setting && firstBlock < end) found = { firstBlock, setting, ...found, lastBlock: end - 1 };
  }
  return found;
}
