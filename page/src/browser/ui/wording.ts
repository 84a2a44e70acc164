/** Rewords the gateway's messages, which are written for programmers, with the page's own terms. */
import { printable } from '@quorum-operator/common/base/printable.ts';
import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';

const FIELDS: Readonly<Record<string, string>> = {
  account: 'the account',
  amount: 'the amount',
  code: 'the code',
  file: 'the file',
  fileName: "the file's name",
  name: 'the name',
  newPassword: 'the new password',
  password: 'the password',
  pin: 'the PIN',
  privateFor: 'each private party',
  privateFrom: 'the private sender',
  reason: 'the reason',
  receiver: 'the payee',
  recipient: 'the payee',
  reference: 'the reference',
  sendReference: 'sending the reference',
  since: 'the first day',
  subject: 'the user ID',
  token: 'the token',
  until: 'the last day',
};

/** A field's path, and the verb or the sentence after it. */
const FIELD = new RegExp(
  `(?<=^|[;:] )(${Object.keys(FIELDS).join('|')})(?:\\.\\w+)*: (?=((?:must|is|has|needs|can)\\b)?)`,
  'g',
);

const TERMS: readonly (readonly [RegExp, string])[] = [
  [/^(invalid params|refused by policy): /, ''],
  [/\bpolicy (\S+), [\w.]+: /g, 'under the policy $1, '],
  [/ \((kubectl quorum|spec\.)[^)]*\)/g, ''],
  [/, and policyDefault is Deny/, ''],
  [/: Too big: expected string to have <=(\d+)/g, ': must have at most $1'],
  [/a Tessera public key \(32 bytes in base64\)/g, 'a key of 44 characters that ends with ='],
  [/\b(?:the chain's |the )?native coin\b/g, "the network's coin"],
  [/(?<=\b(?:no|a|the) )Tessera\b/g, 'service for private payments'],
  [/\bwould revert\b/g, 'would be refused'],
  [/\bspec\.payees\b/g, 'the configuration'],
  [/\bedits the HsmSigner\b/g, 'manages the signer'],
  [/\bgas included\b/g, 'network fee included'],
  [/\bwith privateFrom\b/g, 'by the private sender'],
];

/** Writes wei as coins, and names base units. */
export const plainAmounts = (text: string): string =>
  text
    .replace(/\b(\d[\d,]*) wei\b/g, (_, wei: string) => formatAmount(BigInt(wei.replaceAll(',', '')), { ...COIN }))
    .replaceAll('base units', 'smallest units');

/** Text in quotation marks is a user's, and stays as it is. */
function plain(message: string): string {
  return message.replace(/"[^"]*"|[^"]+/g, (part) => {
    if (part.startsWith('"')) return part;
    const reworded = TERMS.reduce((text, [term, words]) => text.replace(term, words), plainAmounts(part));
    return reworded.replace(FIELD, (_, field: string, verb?: string) => (verb ? `${FIELDS[field]} ` : ''));
  });
}

/** Joins the gateway's messages, which start in lower case and have no full stop. */
export function sentences(...messages: (string | undefined)[]): string {
  const texts = messages.map((text = '') => plain(text.replace(', because amountUnits is "base"', ''))).filter(Boolean);
  return printable(texts.map((text) => text[0]!.toUpperCase() + text.slice(1).replace(/\.?$/, '.')).join(' '));
}

const FOR_PROGRAMMERS =
  /\/v1\b|Idempotency-Key|`|kubectl quorum (payees|signer)|\bspec\.|\beth_|decimal string|query parameter|\b(amountUnits|sendReference|privateF(or|rom)|decimalMark)\b/;

/** Drops the sentences of the gateway's advice that staff cannot follow on the page. */
export function adviceOf(action = ''): string {
  return plain(action)
    .split(/(?<=\.) /)
    .filter((sentence) => !FOR_PROGRAMMERS.test(sentence))
    .join(' ');
}
