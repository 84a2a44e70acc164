/**
 * Unquoted scalars as kubectl reads them (go-yaml 2). That is YAML 1.1 without dates and base 60, and a hexadecimal
 * number of more than 64 bits, such as an address, stays a string.
 */
import type { ScalarTag } from 'yaml';

function tag(name: string, test: RegExp, resolve: (text: string) => unknown): ScalarTag {
  return { tag: `tag:yaml.org,2002:${name}`, default: true, test, resolve };
}

function numberOrText(text: string): number | string {
  const plain = text.replaceAll('_', '');
  const [, sign, digits] = /^([-+]?)(0x[\da-f]+|0o?[0-7]+|0b[01]+)$/i.exec(plain) ?? [];
  const integer = digits === undefined ? undefined : BigInt(digits.replace(/^0(?=\d)/, '0o'));
  if (integer !== undefined && integer < 2n ** 64n) return Number(sign === '-' ? -integer : integer);
  const isDecimal = /^[-+]?(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i.test(plain);
  return isDecimal && Number.isFinite(Number(plain)) ? Number(plain) : text;
}

export const KUBECTL_SCALARS: ScalarTag[] = [
  tag('null', /^(~|null|Null|NULL|)$/, () => null),
  tag('bool', /^(y|Y|yes|Yes|YES|true|True|TRUE|on|On|ON)$/, () => true),
  tag('bool', /^(n|N|no|No|NO|false|False|FALSE|off|Off|OFF)$/, () => false),
  tag('int', /^[-+.\d]/, numberOrText),
];
