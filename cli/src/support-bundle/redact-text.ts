export const REDACTED = '[redacted]';

/** Endings of the field, flag and variable names whose values are credentials. */
const NAME =
  '(?:pass(?:word|wd|phrase)|pwd|(?<![a-z])(?:so|user|service|account|hsm|token)?pin(?:-value)?|secret|token|credentials?|mnemonic|authorization|cookie|(?:private|priv|secret|access|api|node)[_.-]?key(?:hex)?|x-amz-signature)';
export const CREDENTIAL_NAME = new RegExp(`${NAME}$`, 'i');
/** An ERC-20 token's address. */
const NOT_ADDRESS = String.raw`(?!0x[0-9a-f]{40}\b)`;

/** The first group of each pattern is kept. Hashes are kept too, so that a gateway's log can still be verified. */
const PATTERNS: readonly RegExp[] = [
  // The body of a PEM key, also with escaped line breaks, timestamps or no end.
  /(-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----)(?:[\s\S]{0,16384}?(?=-----END )|(?:[\w\s+/=\\:.-])*)/g,
  /((?<!enode):\/\/)[^\s/"\\]+(?=@)/g,
  /(\b(?:Bearer|Basic) )(?=[\w.~+/-]*[\dA-Z=])[\w.~+/=-]{8,}/g,
  new RegExp(String.raw`(${NAME}": ?")${NOT_ADDRESS}(?:[^"\\\n]|\\.)+`, 'gi'),
  new RegExp(String.raw`(${NAME}\\": ?\\")${NOT_ADDRESS}(?:[^"\\\n]|\\[^"])+`, 'gi'),
  new RegExp(String.raw`(${NAME}=)${NOT_ADDRESS}(?:\\"[^"\n]*\\"|"(?![,}])[^"\n]+"|'[^'\n]*'|[^\s&"\\]+)`, 'gi'),
  /(\b(?:password|passphrase|pin)": ?)\d+/gi,
  // A header, YAML or a flag. Prose such as "invalid token: expired" is kept.
  new RegExp(
    String.raw`((?:\b(?:password|passphrase|pin)|[_-]${NAME}): |--[\w.-]{0,40}${NAME} (?=\S*\d))[^\s"\\]+`,
    'gi',
  ),
  /(\bPASSWORD ')[^'\n]+/gi,
  // geth logs why a simulated call reverted, also for a private contract.
  /(execution reverted: )(?:[^"\\\n]|\\.)+/g,
  /(\berrdata(?:":"|=))0x[0-9a-f]+/g,
  // The private members of a JWK, and of a Tessera key file.
  /("(?:d|p|q|dp|dq|qi|k|bytes)\\?"\s*:\s*\\?")[\w+/=-]{16,}/g,
  /()\b(?:eyJ[\w-]{8,}\.[\w-]+\.[\w.-]*|AGE-SECRET-KEY-[\w-]+|hv[sb]\.[\w-]{16,}|(?:AKIA|ASIA)[A-Z0-9]{16}\b)/g,
];

/** Shorter values match only as whole words, because a PIN such as 1234 is also part of many hashes and times. */
const WHOLE_WORD_BELOW = 12;

/** Removes credentials from text, by their form and by known values. */
export class Redactor {
  readonly #known = new Set<string>();
  #pattern: RegExp | undefined;

  /** Adds a value to remove wherever it occurs: as it is, escaped for JSON or a URL, in base64 or in hex. */
  add(value: string | Buffer): void {
    const bytes = Buffer.from(value);
    if (bytes.length < 4) return;
    const text = bytes.toString();
    const escaped = JSON.stringify(text).slice(1, -1);
    const forms = [
      text.replace(/^0x(?=[0-9a-f]{32})/i, ''),
      escaped,
      JSON.stringify(escaped).slice(1, -1),
      encodeURIComponent(text),
      bytes.toString('base64').replace(/=+$/, ''),
      bytes.toString('base64url'),
      bytes.toString('hex'),
    ];
    for (const form of forms) this.#known.add(form);
    this.#pattern = undefined;
  }

  redact(text: string): string {
    const withoutKnown = this.#known.size === 0 ? text : text.replace(this.#knownPattern(), REDACTED);
    return PATTERNS.reduce((rest, pattern) => rest.replace(pattern, `$1${REDACTED}`), withoutKnown);
  }

  #knownPattern(): RegExp {
    this.#pattern ??= new RegExp(
      [...this.#known]
        .sort((a, b) => b.length - a.length)
        .map((form) => {
          const literal = form.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
          return form.length < WHOLE_WORD_BELOW ? `(?<![a-z0-9])${literal}(?![a-z0-9])` : literal;
        })
        .join('|'),
      'gi',
    );
    return this.#pattern;
  }
}
