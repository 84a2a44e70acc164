/**
 * Rewords the gateway's messages, which are written for programmers, with the page's terms and the reader's time zone.
 * Every text of the gateway goes through `sentences`, `adviceOf` or `lineText`.
 */
import { inQuotes, printable } from '@quorum-operator/common/base/printable.ts';
import { COIN, formatAmount } from '@quorum-operator/common/ethereum/amounts.ts';
import { withTimes } from '@quorum-operator/common/formats/zoned-time.ts';

const TIME = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'short' });

export const timeText = (time: string): string => TIME.format(new Date(time));

let ownIssuer: string | undefined;

/** Messages then name a user's issuer only if it is not the reader's, as `Person` does. */
export function setOwnIssuer(issuer: string): void {
  ownIssuer = issuer;
}

const FIELDS: Readonly<Record<string, string>> = {
  account: 'the account',
  address: 'the address',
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
  search: 'the search text',
  sendReference: 'sending the reference',
  since: 'the first day',
  subject: 'the user ID',
  token: 'the token',
  until: 'the last day',
};

/** A field's path, and the verb or the sentence after it. */
const FIELD = new RegExp(
  `(?<=^|[;:] )(?:\\w+\\.\\d+\\.)?(${Object.keys(FIELDS).join('|')})(?:\\.\\w+)*: (?=((?:must|is|has|needs|can)\\b)?)`,
  'g',
);

const PERMISSIONS: Readonly<Record<string, string>> = {
  'rpc://eth_accounts': 'use the accounts',
  'rpc://eth_call': 'see balances',
  'rpc://eth_getTransactionByHash': 'see payments',
  'rpc://eth_sendTransaction': 'pay or approve',
  'signer:payments:read': 'see all payments',
  'signer:admin': 'administer the signer',
};

const ID = '[0-9a-f]{8}-[0-9a-f-]{27}';

type Term = readonly [RegExp, string | ((match: string, ...groups: string[]) => string)];

/** These leave the meaning of a change's description exact. */
const LINE_TERMS: readonly Term[] = [
  [/ of (\S+?)(?=\.?$|\. [A-Z]|[,:]? )/g, (match, issuer) => (issuer === ownIssuer ? '' : match)],
  [/\bspec\.payees\b/g, 'the configuration'],
  // The page cannot look up an ID.
  [new RegExp(` \\(change ${ID}\\)`, 'g'), ''],
  [new RegExp(`(?<=belongs to |rejected )((?:approval )?request|transaction) ${ID}`, 'g'), 'an earlier $1'],
];

const TERMS: readonly Term[] = [
  [/^(invalid params|refused by policy|access denied): /, ''],
  [/\btoken needs scope (\S+)/, (_, scope) => `your sign-in has no permission to ${PERMISSIONS[scope] ?? 'do this'}`],
  [/^(Request the scope|Use a token with the scope) .*/, 'Ask an administrator for the permission, and sign in again.'],
  [/^invalid access token\b/, 'your sign-in is not accepted'],
  [/^this request requires an (?:active |)(administrator|enrolled user), and the token's.*/, 'only an $1 can do this'],
  [/^Use the token of an enrolled administrator.*/, 'Ask an administrator to invite you as one.'],
  [/ or kubectl quorum signer whoami\b/, ''],
  [/\benroll again\b/, 'choose Redeem an invitation'],
  [/\bpolicy (\S+), [\w.]+: /g, 'under the policy $1, '],
  [/ \((kubectl |spec\.|(GET|POST) \/v1)[^)]*\)/g, ''],
  [/, and policyDefault is Deny| and (no nonce was used|the nonce was released)/, ''],
  [/\b(Retry|Repeat the request)\b/g, 'Try again'],
  [/^Check the conditions of .*/, 'Tell an administrator.'],
  [/^Check the PeersReachable condition .*?, and retry/, 'Try again'],
  [/^Send the payment without sendReference/, 'Turn off Send the reference to the payee'],
  [/ with a new Idempotency-Key\b| in its calldata\b/, ''],
  [/\bset spec\.selfServicePayees\b/, 'allow proposals'],
  [/, or raise spec\..*/, '.'],
  [/\bto run kubectl quorum settle .*/, 'to settle the payment.'],
  [/\bto follow docs\/\S+/, 'for help.'],
  [/^Add the token to spec\.statements.*/, 'Ask an administrator to have the signer follow this token.'],
  [/^Run kubectl quorum signer pin rotate .*/, 'First choose Rotate the PIN under Setup.'],
  [/^The node has nonce \d+ of this account\b/, 'The node has the payment'],
  [/a Tessera public key \(32 bytes in base64\)/g, 'a key of 44 characters that ends with ='],
  [/\b(?:the chain's |the )?native coin\b/g, "the network's coin"],
  [/(?<=\b(?:no|a|the) )Tessera\b/g, 'service for private payments'],
  [/^Tessera is\b/, 'the service for private payments is'],
  [/\bwould revert\b/g, 'would be refused'],
  [/\bedits the HsmSigner\b/g, 'manages the signer'],
  [/\bthe HsmSigner\b/g, "the signer's configuration"],
  [/\bgas included\b/g, 'network fee included'],
  [/\bwith privateFrom\b/g, 'by the private sender'],
  [/\bprivateFor(?= names| omits)/g, 'the field Private for'],
];

/** Writes wei as coins, and names base units. */
export const plainAmounts = (text: string): string =>
  text
    .replace(/\b(\d[\d,]*) wei\b/g, (_, wei: string) => formatAmount(BigInt(wei.replaceAll(',', '')), { ...COIN }))
    .replaceAll('base units', 'smallest units');

/** The forms of `inQuotes`. Stored descriptions also have JSON strings with `\"`. */
const QUOTATION = /("(?:[^"\\]|\\["\\/bfnrt]|\\u[0-9a-f]{4})*"|“[^”]*”)/;

/** Text in quotation marks is a user's, and is not reworded. */
function outsideQuotes(message: string, reword: (part: string) => string): string {
  const quoted = (part: string): string => (part.startsWith('"') ? inQuotes(JSON.parse(printable(part))) : part);
  return message
    .split(QUOTATION)
    .map((part, at) => (at % 2 === 1 ? quoted(part) : reword(part)))
    .join('');
}

const replaced = (text: string, terms: readonly Term[]): string =>
  terms.reduce((done, [term, words]) => done.replace(term, words as string), text);

const forReader = (part: string): string => replaced(withTimes(plainAmounts(part), timeText), LINE_TERMS);

/** Returns a line that describes a change or a payment. Unlike `sentences`, it keeps the names of settings. */
export const lineText = (line: string): string => outsideQuotes(line, forReader);

const plain = (message: string): string =>
  outsideQuotes(message, (part) =>
    replaced(forReader(part), TERMS).replace(FIELD, (_, field: string, verb?: string) =>
      verb ? `${FIELDS[field]} ` : '',
    ),
  );

/** Joins the gateway's messages, which start in lower case and have no full stop. */
export function sentences(...messages: (string | undefined)[]): string {
  const texts = messages.map((text = '') => plain(text.replace(', because amountUnits is "base"', ''))).filter(Boolean);
  return printable(texts.map((text) => text[0]!.toUpperCase() + text.slice(1).replace(/\.?$/, '.')).join(' '));
}

const FOR_PROGRAMMERS =
  /\/v1\b|Idempotency-Key|idempotency key|Quorum-|`|kubectl| --[a-z]|\bspec\.|\beth_|rpc:|\bnonce\b|decimal string|query parameter|TesseraNode|The Service|WebSocket|JSON-RPC|\b(amountUnits|sendReference|privateF(or|rom)|decimalMark|logIndex|callHash|changedAtToken|retryAfterSeconds)\b/;

/** Drops the sentences of the gateway's advice that staff cannot follow on the page. */
export function adviceOf(action = ''): string {
  return plain(action.replace(/(?<=If the error persists, ).*?\.(?= |$)/, 'tell an administrator.'))
    .split(/(?<=\.) /)
    .filter((sentence) => !FOR_PROGRAMMERS.test(sentence))
    .join(' ');
}
