import { finalSerial } from '@quorum-operator/common/contracts/token-file.ts';
import { type Control, fail, MAX_AGE, pass, type Verdict } from '../control.ts';
import type { SignerObservation } from '../observations.ts';
import { readAll } from './lookups.ts';
import { CHECK_POD_REMEDY } from './processes.ts';
import { readSignerStatuses, tokensOf } from './signers.ts';

export const hsmTokenLookup: Control = {
  id: 'hsm.token-lookup',
  sentence: "The HSM slot is found by the token's label and serial number.",
  enforcedBy: 'The gateway matches both values. A token with a different serial number is an error.',
  notObserved: 'Whether two devices report the same label and serial number.',
  maxAgeSeconds: MAX_AGE.observation,
  verify: { HsmSigner: verify },
};

function verify(signer: SignerObservation): Verdict {
  const gateways = readSignerStatuses(signer);
  if (!gateways.known) return gateways.verdict;
  const readings = readAll(signer.gateways, ({ evidence }) => evidence, 'the tokens of the gateways');
  if (!readings.known) return readings.verdict;
  const tokenByGateway = new Map(signer.gateways.map((gateway) => [gateway.name, tokensOf(gateway).token]));
  const evidence = gateways.value
    .map(({ node, hsmReady }) => {
      const token = tokenByGateway.get(node);
      return `${node} ${hsmReady ? 'found' : 'did not find'} ${token === undefined ? 'its token' : `token ${token.label} (serial ${token.serial})`}`;
    })
    .join(', ');
  const at = [gateways.at, readings.at];
  const remedy = 'Compare spec.token of the HsmSigner with the tokens in the HSM.';
  const without = gateways.value.filter(({ hsmReady }) => !hsmReady);
  if (without.length === gateways.value.length) return fail('no gateway finds the token', remedy, evidence, ...at);
  if (without.length > 0) return fail('a gateway does not find the token', remedy, evidence, ...at);
  const tokens = [...tokenByGateway.values()].flatMap((token) => token ?? []);
  const [first] = tokens;
  if (first === undefined || tokens.length < tokenByGateway.size)
    return fail('a gateway does not report its token', CHECK_POD_REMEDY, evidence, ...at);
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
