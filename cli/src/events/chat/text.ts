/** Makes users' text safe for a chat. The payloads also mark it as plain text, but clients find links even in that. */
import { printable } from '../../base/printable.ts';

/** A run of blank characters could push text to the start of a line. */
const BLANKS = /[\p{Zs}\u115f\u1160\u2800\u3164\uffa0]+/gu;

const ACTIVE = new RegExp(
  [
    // The colon of a URL's scheme.
    /(?<=[a-z]):(?=\S)|:(?=\/\/)/,
    // A dot in a host name or an IP address, but not in an amount.
    /(?<=\S)[.。．｡](?=\p{L}[\p{L}\p{M}])|(?<=\d\.\d+\.\d+)\.(?=\d)/u,
    // A mention, an HTML entity, and a function of Adaptive Cards such as {{DATE(…)}}.
    /(?<![\p{L}\d])@(?=\S)|&(?=#?\w+;)|(?<=\{)\{/u,
  ]
    .map(({ source }) => source)
    .join('|'),
  'giu',
);

/**
 * Returns one line of at most `maxLength` UTF-16 units that no client turns into a link or a mention. Every change is
 * visible, as in `https[:]//example[.]com` and `‹!channel›`.
 */
export function inertText(text: string, maxLength: number): string {
  const line = printable(text).replace(BLANKS, ' ').replaceAll('<', '‹').replaceAll('>', '›').replace(ACTIVE, '[$&]');
  return line.length <= maxLength ? line : `${line.slice(0, maxLength - 1).replace(/\p{Cs}$/u, '')}…`;
}
