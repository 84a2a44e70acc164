export interface GenesisVerdict {
  /** Path in genesis.json, such as `config.qbft.maxRequestTimeoutSeconds`. */
  readonly setting: string;
  /** `Risky`: the network runs, with the limit or risk in the message. `Fatal`: nodes do not start or never seal. */
  readonly verdict: 'Safe' | 'Risky' | 'Fatal';
  readonly message: string;
}

const of =
  (verdict: GenesisVerdict['verdict']) =>
  (setting: string, message: string): GenesisVerdict => ({ setting, verdict, message });

export const safe = of('Safe');
export const risky = of('Risky');
export const fatal = of('Fatal');
