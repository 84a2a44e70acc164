/** Paths in the adoption container. Process-level tests pass other directories. */
export const adoptionPaths = {
  /** Read-only mount of the chain data. */
  data: '/adopt',
  genesis: '/config/genesis/genesis.json',
  scratch: '/tmp',
  report: '/dev/termination-log',
} as const;

const ascii = (text: string) => Buffer.from(text).toString('hex');

/** Database key of block 0's canonical hash: 'h', the 8-byte number, 'n'. It stays when blocks move to the freezer. */
export const HASH_OF_BLOCK_0 = `0x${ascii('h')}${'00'.repeat(8)}${ascii('n')}`;
/** Key prefix that, followed by the hash of block 0, gives the chain configuration. */
export const CONFIG_PREFIX = `0x${ascii('ethereum-config-')}`;
/** Database key of the head block's hash. */
export const LAST_BLOCK = `0x${ascii('LastBlock')}`;
/** Key prefix that, followed by a block hash, gives that block's number. */
export const NUMBER_PREFIX = `0x${ascii('H')}`;

export const REPORT_LINE_FUNCTION = `say() { printf '%s\\n' "$1" >> "$REPORT"; }`;

/** Decodes hex from the standard input. */
export const TEXT_FUNCTION = `text() { fold -w 128 | awk '{ for (i = 1; i < length($0); i += 2) printf "%c", (index("0123456789abcdef", substr($0, i, 1)) - 1) * 16 + index("0123456789abcdef", substr($0, i + 1, 1)) - 1 }'; }`;
/** Prints the transitions of a stored configuration. */
export const TRANSITIONS_FUNCTION = `transitions() { printf '%s\\n' "$1" | sed -n 's/.*"transitions":\\(.*\\),"isQuorum".*/\\1/p'; }`;
/** `read_key DATADIR KEY` prints a value of `DATADIR/geth/lightchaindata` in hex. It needs the variable SCRATCH. */
export const READ_KEY_FUNCTION = `read_key() { geth --datadir "$1" --syncmode light --cache 64 db get "$2" 2> "$SCRATCH/words" | sed -n 's/^key 0x[0-9a-f]*: 0x//p'; }`;

/** A termination message holds 4096 bytes. The other lines of a report take less than 300. */
const MAX_CONFIG_BYTES = 3700;

/**
 * Reports the stored configuration `$config` in the first form that fits: as it is, compressed, or compressed without its transitions.
 * In the last form, the script itself compares the transitions with the declared ones, byte for byte. geth writes `isQuorum` right after them.
 */
const REPORT_CONFIG = `
packed() { printf '%s' "$1" | gzip -9 | base64 | tr -d '\\n'; }
${TRANSITIONS_FUNCTION}
if [ "\${#config}" -le ${MAX_CONFIG_BYTES} ]; then
  say "config=$config"
  exit 0
fi
short=$(packed "$config")
if [ "\${#short}" -gt ${MAX_CONFIG_BYTES} ]; then
  wanted=$(read_key "$SCRATCH/declared" "${CONFIG_PREFIX}$declared" | text)
  if [ "$(transitions "$config")" = "$(transitions "$wanted")" ]; then say transitions=declared; else say transitions=other; fi
  short=$(packed "$(printf '%s\\n' "$config" | sed 's/"transitions":.*,"isQuorum"/"isQuorum"/')")
fi
if [ "\${#short}" -le ${MAX_CONFIG_BYTES} ]; then say "config.gz=$short"; fi`;

/**
 * Shell script that describes chain data without writing to it, as `name=value` lines in the report. It needs geth and BusyBox.
 *
 * geth has no command for that, but `geth db get` opens a key-value store read-only. Under the name `lightchaindata`, the store is opened
 * without its freezer, which geth would repair, and with a shared lock, which fails while another geth runs on it. The folder consists of links, so
 * a missing lock file is created in scratch space. The declared genesis is initialized there too, which gives its hash. The data belongs to the same
 * network when it has a configuration under that hash.
 * Environment: DATA, GENESIS (gzip when it ends in `.gz`), GENESIS_SHA256 (optional), SCRATCH, REPORT.
 */
export const ADOPTION_SCRIPT = `
set -u
${REPORT_LINE_FUNCTION}
${READ_KEY_FUNCTION}
${TEXT_FUNCTION}
# A corrected genesis replaces the ConfigMap under the same name, so the mounted file may not be the one that this Job is for.
if [ -n "\${GENESIS_SHA256-}" ]; then
  case "$GENESIS" in *.gz) gunzip -c "$GENESIS";; *) cat "$GENESIS";; esac | sha256sum | grep -q "^$GENESIS_SHA256 " || exit 1
fi
rm -rf "$SCRATCH/declared" "$SCRATCH/look"
if [ -d "$DATA/raft-wal" ] || [ -d "$DATA/raft-snap" ]; then
  say state=raft
  exit 0
fi
case "$GENESIS" in *.gz)
  if ! gzip -dc "$GENESIS" > "$SCRATCH/unpacked.json" 2> "$SCRATCH/words"; then
    say state=invalid
    say "words=$(grep -m 1 . "$SCRATCH/words")"
    exit 0
  fi
  GENESIS="$SCRATCH/unpacked.json"
esac
if ! geth --datadir "$SCRATCH/declared" init "$GENESIS" > "$SCRATCH/words" 2>&1; then
  say state=invalid
  say "words=$(grep -E -m 1 '^(Fatal|panic)' "$SCRATCH/words" | cut -c 1-512)"
  exit 0
fi
declared=$(read_key "$SCRATCH/declared" ${HASH_OF_BLOCK_0})
say "declared=$declared"
if [ ! -d "$DATA/geth/chaindata" ]; then
  say state=empty
  say "words=$(ls "$DATA" 2>&1 | head -n 8 | tr '\\n' ' ')"
  exit 0
fi
mkdir -p "$SCRATCH/look/geth"
cp -rs "$DATA/geth/chaindata" "$SCRATCH/look/geth/lightchaindata"
found=$(read_key "$SCRATCH/look" ${HASH_OF_BLOCK_0})
if grep -q 'Could not open database: resource temporarily unavailable' "$SCRATCH/words"; then
  say state=used
  exit 0
fi
if grep -q '^Fatal' "$SCRATCH/words"; then
  say state=unreadable
  say "words=$(grep -E -m 1 '^(Fatal|panic)' "$SCRATCH/words" | cut -c 1-512)"
  exit 0
fi
say "found=$found"
last=$(read_key "$SCRATCH/look" ${LAST_BLOCK})
number=$(read_key "$SCRATCH/look" "${NUMBER_PREFIX}$last")
say "head=$number"
if [ -e "$DATA/permission-config.json" ]; then
  say permissions=contract
  say "interface=$(tr -d ' \\t\\r\\n' < "$DATA/permission-config.json" | tr A-Z a-z | sed -n 's/.*"interfaceaddress":"\\(0x[0-9a-f]\\{40\\}\\)".*/\\1/p')"
fi
if grep -Eqs '[0-9a-fA-F]{128}' "$DATA/disallowed-nodes.json"; then say bans=yes; fi
config=$(read_key "$SCRATCH/look" "${CONFIG_PREFIX}$declared" | text)
if [ -z "$config" ]; then say state=other; else say state=read; fi${REPORT_CONFIG}
`;
