/** p11-kit's client module in front of SoftHSM: a real module that reaches its token over a socket. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, rmSync } from 'node:fs';
import { SOFTHSM_MODULE } from '../token/softhsm-fixture.ts';

/** From Debian's package p11-kit-modules. */
export const findP11KitClient = (): string | undefined => globSync('/usr/lib/*/pkcs11/p11-kit-client.so')[0];
/** From Debian's package p11-kit; `p11-kit server` runs it. */
const SERVER = '/usr/libexec/p11-kit/p11-kit-server';
export const hasP11KitServer = (): boolean => existsSync(SERVER);

export class P11KitServer {
  readonly #socket: string;
  readonly #process: ChildProcess;

  private constructor(socket: string, child: ChildProcess) {
    this.#socket = socket;
    this.#process = child;
  }

  /** Serves existing SoftHSM tokens on a new Unix socket. `softHsmConfig` is the value of SOFTHSM2_CONF. */
  static async start(softHsmConfig: string, socket: string, labels: readonly string[]): Promise<P11KitServer> {
    const tokens = labels.map((label) => `pkcs11:token=${encodeURIComponent(label)}`);
    const args = ['--foreground', '--provider', SOFTHSM_MODULE, '--name', socket, ...tokens];
    const env = { SOFTHSM2_CONF: softHsmConfig };
    // Use a process group, because the server forks a process per client and `stop` must kill those too.
    const child = spawn(SERVER, args, { env, detached: true, stdio: ['ignore', 'pipe', 'inherit'] });
    // The server prints its address once it listens.
    await new Promise((resolve, reject) => {
      child.stdout.once('data', resolve);
      child.once('error', reject).once('exit', (code) => reject(new Error(`p11-kit server exited with ${code}`)));
    });
    return new P11KitServer(socket, child);
  }

  get environment(): Record<string, string> {
    return { P11_KIT_SERVER_ADDRESS: `unix:path=${this.#socket}` };
  }

  async stop(): Promise<void> {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return;
    const exited = once(this.#process, 'exit');
    process.kill(-this.#process.pid!, 'SIGKILL');
    await exited;
    rmSync(this.#socket, { force: true });
  }
}
