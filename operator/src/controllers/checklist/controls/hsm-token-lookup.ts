import { finalSerial } from '@quorum-operator/common/contracts/token-file.ts';
import { AGE, type Control, fail, pass, type Verdict } from '../control.ts';
import type { SignerSeen } from '../observations.ts';
import { doorsSay, tokensOf } from './signers.ts';
import { readAll } from './world.ts';

/** Compares the token that each gateway found with the declared label and serial. */
export const hsmTokenLookup: Control = {
  id: 'hsm.token-lookup',
  sentence: "The HSM slot is found by the token's label and serial number.",
  enforcedBy: 'The gateway matches both values. A token with a different serial number is an error.',
  maxAgeSeconds: AGE.look,
  verify: { HsmSigner: verify },
};

function verify(signer: SignerSeen): Verdict {
  const gateways = doorsSay(signer);
  if (!gateways.known) return gateways.verdict;
  const looked = readAll(signer.gateways, ({ evidence }) => evidence, 'the tokens of the gateways');
  if (!looked.known) return looked.verdict;
  const told = new Map(signer.gateways.map((door) => [door.name, tokensOf(door).token]));
  const evidence = gateways.value
    .map(({ node, hsmReady }) => {
      const token = told.get(node);
      return `${node} ${hsmReady ? 'found' : 'did not find'} ${token === undefined ? 'its token' : `token ${token.label} (serial ${token.serial})`}`;
    })
    .join(', ');
  const at = [gateways.at, looked.at];
  const remedy = 'Compare spec.token of the HsmSigner with the tokens in the HSM.';
  const without = gateways.value.filter(({ hsmReady }) => !hsmReady);
  if (without.length === gateways.value.length) return fail('no gateway finds the token', remedy, evidence, ...at);
  if (without.length > 0) return fail('a gateway does not find the token', remedy, evidence, ...at);
  const tokens = [...told.values()].flatMap((token) => token ?? []);
  const [first] = tokens;
  if (first === undefined || tokens.length < told.size)
    return fail('a gateway does not report its token', 'Update the sidecar.', evidence, ...at);
  if (tokens.some(({ serial }) => serial === ''))
    return fail(
      'a gateway finds the token by its label alone',
      'The module reports a blank serial number. Give the token one, if the vendor allows it.',
      evidence,
      ...at,
    );
  const { label = first.label, serial: declared = first.serial, replacements = [] } = signer.declared.spec.token;
  const serial = finalSerial(declared, replacements);
  if (tokens.some((token) => token.label !== label || token.serial !== serial))
    return fail('a gateway uses another token', remedy, evidence, ...at);
  return pass('the token is found by label and serial', evidence, ...at);
}
