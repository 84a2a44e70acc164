import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { command } from '../../src/base/command-line.ts';
import { signerGatewayOptions, withGateway } from '../../src/gateway/options.ts';
import { observeKey } from '../../src/rotate/account/holdings.ts';
import { moved } from '../../src/rotate/account/move.ts';
import type { StepResult } from '../../src/rotate/account/state.ts';

/** Evaluates `rotate account default second --moved` against a real gateway, with a stand-in for the HsmSigner. */
export async function moveStep(flags: string[], from: string, to: string, token: string): Promise<StepResult> {
  const accounts = [
    { name: 'default', address: from },
    { name: 'second', address: to },
  ];
  const signer = { metadata: {}, spec: { keys: accounts, policies: [] }, status: { accounts } } as unknown as HsmSigner;
  let result!: StepResult;
  await command({
    name: 'move',
    options: signerGatewayOptions,
    async run(values) {
      const observed = await withGateway(values, (gateway) => observeKey(gateway, from, [token]));
      result = moved(signer, { from: 'default', to: 'second', moved: true, ...observed });
      return 0;
    },
  })(flags);
  return result;
}
