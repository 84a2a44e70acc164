/** The largest, deepest and most repetitive requests that a gateway accepts, and some beyond. */
import { callInputs } from './call-inputs.ts';
import type { InputContext, LargeInput } from './input.ts';
import { rpcInputs } from './rpc-inputs.ts';
import { schemaInputs } from './schema-inputs.ts';
import { sheetInputs } from './sheet-inputs.ts';

/**
 * Returns the known worst cases, and inputs for every route that takes a body. The last inputs can
 * change the PIN and block the user's password, so use a gateway that is discarded afterwards.
 * @param perRoute the number of inputs that `seed` chooses for each route. Infinity takes all of them.
 */
export const largeInputs = (context: InputContext, seed: number, perRoute: number): LargeInput[] => [
  ...callInputs(context),
  ...sheetInputs(context, seed, perRoute),
  ...rpcInputs(context, seed, 5 * perRoute),
  ...schemaInputs(context, seed, perRoute),
];
