import { once } from 'node:events';
import { command, type Runnable, type ValuesOf } from '../base/command-line.ts';
import { report } from '../base/printable.ts';
import { promptHidden, readSpellings } from '../base/secrets.ts';
import { readSession } from '../gateway/proof.ts';
import { tokenOptions, tokenSourceOf } from '../login/options.ts';
import { checkRouteValues, routeOptions } from '../route/options.ts';
import { type Route, withRoute } from '../route/route.ts';
import { readOrCreateSecret, removeUrl, writeUrl } from './files.ts';
import { originOf } from './guard.ts';
import type { Credential } from './session.ts';
import { type ProxyOptions, startProxy } from './start.ts';

const DEFAULT_PORT = 8545;
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

const options = {
  '--signer <NAME>': 'Use the gateways of this HsmSigner. Default: a signer in the namespace, or else a node',
  '--node <NAME>': 'Use the gateway of this QuorumNode',
  ...tokenOptions,
  '--token-file <FILE>': 'File that contains your JWT. It is read again for every request',
  '--password-file <FILE>': 'File that contains your password, or - for standard input. Default: prompt for it',
  '--session-file <FILE>':
    'File that contains a session secret to use instead of the password. It is read again for every signature',
  '--read-only': 'Do not prompt for a password, and refuse to sign or send transactions',
  '--port <PORT>': `Port on 127.0.0.1, or 0 for any free port. Default: ${DEFAULT_PORT}, or any free port if that is in use`,
  '--secret-file <FILE>': "Store the URL's secret in this file, so that the URL stays the same across restarts",
  '--url-file <FILE>': 'Also write the URL to this file, which is removed on exit',
  '--allow-origin <ORIGIN>': ['Accept requests from this web page or browser extension', []],
  '--shapes <SHAPES>': { help: 'Format of errors and of eth_signTransaction results', choices: ['geth', 'gateway'] },
  ...routeOptions,
} as const;

type Values = ValuesOf<typeof options>;

export const proxy: Runnable = command({
  name: 'proxy',
  usage: ['--token-file FILE', '--token-command COMMAND', '--oidc-issuer URL --oidc-client-id ID'].map(
    (source) => `-n NS ${source} [options]`,
  ),
  description: `Run a local proxy that serves plain JSON-RPC, WebSocket and REST to any Ethereum tool, and the payments page to a browser. The proxy adds TLS, your JWT and a session to each request, and renews the JWT and the session. It cannot sign without a password or a session.

The proxy prints its URL to standard output and runs until stopped. The URL contains a secret. Anyone who has the URL can sign as you.`,
  examples: {
    'Start a proxy that can sign, and enter your password at the prompt': '-n demo-alpha --token-file token.jwt',
    'Start a proxy without a kubeconfig': '--url https://signer.bank.example --token-file token.jwt',
    'Start a read-only proxy on any free port': '-n demo-alpha --token-file token.jwt --read-only --port 0',
  },
  options,
  async run(values) {
    const local = await localOptions(values);
    const stop = new AbortController();
    // Ending the session can need a new token, so the token source outlives the signal.
    const finished = new AbortController();
    // A repeated signal must not cut the clean-up short: npm passes on a Ctrl-C that the process has already received.
    const onSignal = (): void => stop.abort();
    const stopped = once(stop.signal, 'abort');
    try {
      // Log in before the relay pod is created, because a login can take minutes.
      const token = await tokenSourceOf(values, report, finished.signal, 'proxy');
      await token();
      const serve = async (gateway: Route): Promise<void> => {
        const running = await startProxy({
          ...local,
          gateway,
          token,
          credential: () => credentialOf(values),
          log: report,
        });
        for (const signal of SIGNALS) process.on(signal, onSignal);
        await announce(running.url, values['url-file'], stopped).finally(running.close);
      };
      await withRoute(values, serve, { needs: 'any' });
    } finally {
      finished.abort();
      for (const signal of SIGNALS) process.off(signal, onSignal);
    }
    return 0;
  },
});

/** Checks the options that need no gateway, before anything is created. */
async function localOptions(values: Values): Promise<Omit<ProxyOptions, 'gateway' | 'token'>> {
  const { port = `${DEFAULT_PORT}`, 'secret-file': secretFile, 'url-file': urlFile, 'read-only': readOnly } = values;
  if (!/^\d{1,5}$/.test(port) || Number(port) > 65_535)
    throw new Error(`--port ${port}: expected a number from 0 to 65535`);
  if ([values['password-file'], values['session-file'], readOnly].filter(Boolean).length > 1) {
    throw new Error('specify only one of --password-file, --session-file and --read-only');
  }
  checkRouteValues(values);
  const origins = values['allow-origin'].map(originOf);
  if (urlFile !== undefined) await removeUrl(urlFile);
  const secret = secretFile === undefined ? undefined : await readOrCreateSecret(secretFile);
  const orFreePort = values.port === undefined && secret === undefined;
  return { port: Number(port), orFreePort, secret, origins, readOnly, shapes: values.shapes };
}

async function credentialOf({ 'password-file': file, 'session-file': session }: Values): Promise<Credential> {
  if (session !== undefined) return { kind: 'session', read: () => readSession(session) };
  if (file !== undefined)
    return {
      kind: 'password',
      spellings: await readSpellings({ file, prompt: '--password-file', option: '--password-file' }),
    };
  if (!process.stdin.isTTY) return { kind: 'none' };
  const typed = await promptHidden('Password (empty for read-only)', '--password-file', process.stdin, process.stderr);
  return typed === '' ? { kind: 'none' } : { kind: 'password', spellings: [typed] };
}

async function announce(url: string, file: string | undefined, stopped: Promise<unknown>): Promise<void> {
  if (file !== undefined) await writeUrl(file, url);
  report(
    'Serving JSON-RPC at this URL, and WebSocket at the same URL with ws://. Open it in a browser for the payments page. Keep it secret. Press Ctrl-C to stop.',
  );
  process.stdout.write(`${url}\n`);
  await stopped;
  if (file !== undefined) await removeUrl(file);
}
