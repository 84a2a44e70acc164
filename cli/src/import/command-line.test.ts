// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are shell scripts
import { expect, test } from 'vitest';
import { integerFlag, isAlwaysSet, isSet, parseCommandLine, unresolvedFlags } from './command-line.ts';
import { extraArgs, flagFindings } from './flags.ts';

const SCRIPT = `#!/bin/sh
# Don't run geth --networkid 3 here
until $(curl --silent --head --fail http://localhost:9000/upcheck); do echo 'waiting'; sleep 5; done;
geth --datadir=/data --verbosity 1 --nousb --cache 16 init /etc/genesis.json
mkdir -p /data/geth && cp /keys/nodekey /data/geth/nodekey
exec geth \\
  --mine \\
  --networkid "10" >> $LOG 2>&1 & # --networkid 4
`;

test.each([
  ['one line', 'geth --mine --networkid 10'],
  ['single dashes and =', '/usr/bin/geth -mine -networkid=10'],
  ['a script', SCRIPT],
  ['a script with CRLF', SCRIPT.replaceAll('\n', '\r\n')],
  ['/proc/PID/cmdline', ['geth', '--mine', '--networkid', '10', ''].join('\0')],
  ['/proc/PID/cmdline of a shell', ['/bin/sh', '-c', SCRIPT, ''].join('\0')],
  ['a JSON list', JSON.stringify(['/bin/sh', '-ec', SCRIPT])],
  ['a YAML list', 'args:\n  - geth\n  - --mine\n  - --networkid\n  - "10"\n'],
  ['a systemd unit', '[Service]\nUser=geth\nExecStart=/opt/geth --mine \\ \n --networkid 10\n'],
  ['sudo and an environment variable', "sudo -u geth PRIVATE_CONFIG=ignore geth --mine --networkid '10' | tee -a log"],
  ['a repeated flag', 'geth --networkid 3 --mine --networkid 10'],
  ['flags only', '--mine --networkid 10'],
  ['one argument per line', 'geth\n--mine\n--networkid\n10\n'],
  ['lines without backslashes', 'exec geth --mine\n  --networkid 10\n'],
  ['a command in a variable', 'mkdir -p /data\nCMD="geth --networkid 10 --mine"\necho $CMD\nsh -c "$CMD"'],
  ['eval', "ID=10\nCMD='geth --mine --networkid $ID'\neval $CMD"],
  ['nested variables', 'BIN=/opt/geth ID=3\nID=10\nexport A="--networkid $ID"\nA="$A --mine"\nnohup "$BIN" $A &'],
  ['an array', 'args=(\n  --networkid "10" # id\n)\nargs+=(--mine)\nexec geth "${args[@]}"'],
  ['positional parameters', 'set -- --mine\nset -- "$@" --networkid 10\ngeth "$@"'],
  ['a default', 'ID=\ngeth --mine --networkid "${ID:-10}"'],
  ['a branch', 'if [ "$1" = start ]; then\n  A="--mine"\n  geth $A --networkid 10\nfi'],
  ['branches that agree', 'if a; then ID=10; else ID=10; fi; geth --mine --networkid $ID'],
  ['a script with other subcommands', 'geth version\ngeth --cache 1 removedb\ngeth --mine --networkid 10 console'],
  ['systemd variables', '[Service]\nEnvironment="A=--networkid 10" B=--mine\nExecStart=-/opt/geth $A $B\n'],
  ['a supervisord program', '[program:geth]\ncommand = /opt/geth --mine --networkid 10\n'],
  ['docker run', 'docker run -d --name geth -v a:/data quorumengineering/quorum:22.7.1 --mine --networkid 10'],
  ['a Dockerfile', 'FROM a\nENTRYPOINT ["geth", "--mine"]\nCMD ["--networkid", "10"]\n'],
  ['docker inspect', JSON.stringify([{ Path: 'geth', Args: ['--mine', '--networkid', '10'] }])],
  ['a Compose string', 'services:\n  a:\n    restart: always\n    command: >\n      --mine\n      --networkid 10\n'],
  [
    'a Compose script',
    'services:\n  a:\n    environment: [ID=10]\n    entrypoint:\n      - sh\n      - -c\n      - |\n        geth --mine --networkid $${ID}\n',
  ],
  [
    'a Pod',
    'kind: Pod\nspec:\n  containers:\n    - command: [geth]\n      args: [--mine, "--networkid=$(ID)"]\n      env: [{ name: ID, value: "10" }]\n    - args: [-configfile, a]\n',
  ],
])('finds the flags in %s', (_, text) => {
  const { flags, partial } = parseCommandLine(text)!;
  expect([Object.fromEntries(flags), partial]).toEqual([{ mine: 'true', networkid: '10' }, false]);
});

test.each([
  ['two branches', 'if a; then A="--networkid 1"; else A="--networkid 2"; fi; geth $A', false],
  ['one branch', 'A=\n[ -n "$B" ] && A="--networkid 1"\ngeth --mine $A', false],
  ['a case', 'A=\ncase $1 in\n a) A="--networkid 1" ;;\n *) A="--networkid 2" ;;\nesac\ngeth $A', false],
  ['many conditions', `A=--mine\nif a; then A="--networkid 1"; fi\ngeth $A${' --port ${P:-1}'.repeat(9)}`, false],
  ['two commands', 'if a; then geth --networkid 1 --mine; else geth --networkid 2; fi', false],
  ['the environment', 'geth --networkid ${ID:-1}', false],
  ['a sourced file', 'A="--networkid 1"\n. ./env\ngeth $A', true],
  ['an EnvironmentFile', 'Environment=ID=1\nEnvironmentFile=/a\nExecStart=/geth --networkid $ID', false],
  ['a Helm template', 'args:\n  - geth\n  {{- if .a }}\n  - --mine\n  {{- end }}\n  - --networkid={{ .id }}\n', true],
  ['a Helm condition', 'args:\n  - --mine\n  {{- if .a }}\n  - --networkid=1\n  {{- end }}\n', true],
  ['a wrapper', './start.sh --networkid $ID', true],
  ['endless growth', `A=x\n${'A="$A $A"\n'.repeat(60)}geth --networkid $ID $A`, true],
])('does not guess a value that depends on %s', (_, text, partial) => {
  const commandLine = parseCommandLine(text)!;
  expect([integerFlag(commandLine, 'networkid', 7n), unresolvedFlags(commandLine), commandLine.partial]).toEqual([
    undefined,
    expect.arrayContaining(['networkid']),
    partial,
  ]);
});

test('reports a flag that only one branch sets as possible', () => {
  const commandLine = parseCommandLine('if a; then A=--raft; else A="--unlock 0"; fi; geth $A');
  expect([isSet(commandLine, 'unlock'), isAlwaysSet(commandLine, 'raft')]).toEqual([true, false]);
});

test.each(['', 'not a command', 'mkdir -p /data', 'geth --datadir /data init genesis.json'])(
  'finds no node command in %j',
  (text) => {
    expect(parseCommandLine(text)).toBeUndefined();
  },
);

const findings = (flags: string, moves = true) => [...flagFindings(parseCommandLine(`geth ${flags}`), moves)];

test.each([
  ['--nat extip:$POD_IP --rpc --rpcapi eth --wsaddr 0.0.0.0 --http.vhosts "*" --targetgaslimit 9000000', []],
  ['--networkid $(ID) --port {{ .Values.port }}', ['unseen flag-values']],
  ['--mine $GETH_ARGS', ['unseen hidden-flags']],
  ['--config geth.toml', ['unseen config-file']],
  ['--multitenancy', ['blocker flag-multitenancy']],
  ['--multitenancy=false', []],
  ['--qlight.client', ['blocker flag-qlight.client']],
  ['--unlock 0 --allow-insecure-unlock --password /keys/password', ['warning flag-unlock']],
  ['--plugins file:///plugins.json --plugins.skipverify', ['warning flag-plugins']],
  ['--privacymarker.enable', ['warning flag-privacymarker.enable']],
  ['--permissioned --netrestrict 10.0.0.0/8', ['warning flag-permissioned', 'warning flag-netrestrict']],
  ['--datadir /data --datadir.ancient /cold', ['warning flag-datadir.ancient']],
  ['--datadir /data/ --datadir.ancient /data/geth/chaindata/ancient/', []],
  ['--graphql --cache 4096', ['warning flags-dropped', 'warning flags-dropped']],
  ['--gcmode archive --syncmode full', []],
  ['--gcmode full --syncmode fast', ['warning flag-gcmode', 'warning flag-syncmode']],
  ['--syncmode light', ['blocker flag-syncmode']],
  ['--vm.evm evmone.so', ['blocker flag-vm.evm']],
  ['--ptm.url http://a --ptm.tls.mode off', ['warning flags-dropped']],
  ['--password "" --unlock 0', ['warning flag-unlock']],
  ['--txpool.lifetime $T', ['warning flags-dropped']],
])('flags %s produce findings %j', (flags, expected) => {
  expect(findings(flags).map(({ kind, code }) => `${kind} ${code}`)).toEqual(expected);
});

test('does not block on the flags of a node that stays', () => {
  expect(findings('--multitenancy', false)).toEqual([]);
});

test('copies txpool flags unless their value is a variable', () => {
  const commandLine = parseCommandLine('geth --txpool.nolocals --txpool.globalslots 9000 --txpool.lifetime $T');
  expect(extraArgs(commandLine)).toEqual(['--txpool.nolocals', '--txpool.globalslots=9000']);
});

test("does not copy --maxpeers, which would lower the operator's limit", () => {
  expect(extraArgs(parseCommandLine('geth --mine --maxpeers 200'))).toEqual([]);
  expect(findings('--maxpeers 200')).toEqual([]);
});

test('findings contain no flag values', () => {
  const flags = '--nodekeyhex s3cret --ethstats a:s3cret@b --metrics.influxdb.password -s3cret --unlock=s3cret';
  expect(JSON.stringify(findings(flags))).toContain('--ethstats');
  expect(JSON.stringify(findings(flags))).not.toContain('s3cret');
});
