import { parseJson } from '@quorum-operator/common/base/json.ts';
import { WebSocket } from 'ws';
import { ProxyError, type RpcErrorObject } from './json-rpc.ts';

export type Outcome = { result: unknown } | { error: RpcErrorObject };

export interface LinkEvents {
  notification(subscription: unknown, result: unknown): void;
  closed(code: number, reason: string): void;
}

/** The gateway pings every 30 s. A port-forward can die without closing its connections. */
const SILENCE_MS = 75_000;

export class Link {
  /** The gateway closes the WebSocket when this token expires. */
  readonly token: string;
  readonly #socket: WebSocket;
  readonly #waiting = new Map<unknown, (outcome: Outcome | undefined) => void>();
  #lastId = 0;

  constructor({ socket, token }: { socket: WebSocket; token: string }, events: LinkEvents) {
    this.token = token;
    this.#socket = socket;
    const silence = setTimeout(() => socket.terminate(), SILENCE_MS).unref();
    socket.on('ping', () => silence.refresh());
    socket.on('message', (frame) => {
      silence.refresh();
      const { id, method, params, result, error } = (parseJson(frame.toString()) ?? {}) as Frame;
      if (method === 'eth_subscription') return events.notification(params?.subscription, params?.result);
      // A refusal of a whole message, such as a rate limit, has no id. Calls are sent one at a time.
      const key = id ?? this.#lastId;
      this.#waiting.get(key)?.(error === undefined ? { result } : { error });
      this.#waiting.delete(key);
    });
    socket.on('close', (code, reason) => {
      clearTimeout(silence);
      for (const settle of this.#waiting.values()) settle(undefined);
      events.closed(code, reason.toString());
    });
  }

  get open(): boolean {
    return this.#socket.readyState === WebSocket.OPEN;
  }

  /**
   * @param onResult runs before any later notification is delivered
   * @throws ProxyError if the WebSocket closes first
   */
  call(method: string, params: unknown, onResult?: (result: unknown) => void): Promise<Outcome> {
    return new Promise((resolve, reject) => {
      const settle = (outcome: Outcome | undefined): void => {
        if (outcome !== undefined && 'result' in outcome) onResult?.(outcome.result);
        if (outcome !== undefined) resolve(outcome);
        else reject(new ProxyError('the gateway closed the connection. Try again.'));
      };
      if (!this.open) return settle(undefined);
      this.#lastId += 1;
      this.#waiting.set(this.#lastId, settle);
      this.#socket.send(JSON.stringify({ jsonrpc: '2.0', id: this.#lastId, method, params }));
    });
  }

  close(): void {
    this.#socket.terminate();
  }
}

interface Frame {
  id?: unknown;
  method?: string;
  params?: { subscription?: unknown; result?: unknown };
  result?: unknown;
  error?: RpcErrorObject;
}
