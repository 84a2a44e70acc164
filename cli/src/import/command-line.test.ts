import { expect, test } from 'vitest';
import { parseCommandLine } from './command-line.ts';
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
])('finds the flags in %s', (_, text) => {
  const { flags, partial } = parseCommandLine(text)!;
  expect([Object.fromEntries(flags), partial]).toEqual([{ mine: 'true', networkid: '10' }, false]);
});

test.each(['', 'not a command', 'geth --datadir /data init genesis.json'])('finds no node command in %j', (text) => {
  expect(parseCommandLine(text)).toBeUndefined();
});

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
  ['--graphql --cache 4096', ['warning flags-dropped']],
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

test('findings contain no flag values', () => {
  const flags = '--nodekeyhex s3cret --ethstats a:s3cret@b --metrics.influxdb.password -s3cret --unlock=s3cret';
  expect(JSON.stringify(findings(flags))).toContain('--ethstats');
  expect(JSON.stringify(findings(flags))).not.toContain('s3cret');
});
