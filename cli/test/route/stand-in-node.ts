/**
 * Stands in for the Job controller and a kubelet behind a real API server. It creates each relay's pod, runs the relay's program as a
 * local process against a local gateway, and serves port-forwards to it.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Job } from '@quorum-operator/common/kube/manifests.ts';
import { JOBS, NODES, PODS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import { type WebSocket, WebSocketServer } from 'ws';

export class StandInNode {
  /** Loopback port that new relays connect to. */
  gatewayPort = 0;
  /** The state that new pods report for their container. */
  state: object = { running: {} };
  readonly #client: KubeClient;
  readonly #namespace: string;
  readonly #server: Server;
  readonly #forwards: WebSocketServer;
  readonly #relays = new Map<string, { child: ChildProcess; port: number }>();
  #stopped = false;
  #running: Promise<void> | undefined;

  /** @param namespace of the relays; also the name of the Node */
  constructor(client: KubeClient, namespace: string, tls: { cert: string; key: string }) {
    this.#client = client;
    this.#namespace = namespace;
    this.#server = createServer(tls);
    this.#forwards = new WebSocketServer({ server: this.#server });
    this.#forwards.on('connection', (socket, { url }) => this.#forward(socket, url!.split(/[/?]/)[3]!));
  }

  async start(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    const status = {
      addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
      daemonEndpoints: { kubeletEndpoint: { Port: (this.#server.address() as AddressInfo).port } },
    };
    await this.#client.create(NODES, { apiVersion: 'v1', kind: 'Node', metadata: { name: this.#namespace }, status });
    this.#running = this.#runJobs();
  }

  breakForwards(): void {
    for (const socket of this.#forwards.clients) socket.terminate();
  }

  async deletePods(): Promise<void> {
    const { items } = await this.#client.list(PODS, { namespace: this.#namespace });
    for (const pod of items) await this.#client.delete(PODS, keyOf(pod), { gracePeriodSeconds: 0 });
    for (const { child } of this.#relays.values()) child.kill();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
    await this.deletePods();
    this.breakForwards();
    this.#server.close();
    await this.#client.delete(NODES, { name: this.#namespace });
  }

  async #runJobs(): Promise<void> {
    for (; !this.#stopped; await sleep(50)) {
      const { items } = await this.#client.list(JOBS, { namespace: this.#namespace });
      for (const job of items) if (!this.#relays.has(job.metadata.name)) await this.#run(job);
    }
  }

  async #run({ metadata: { name }, spec: { template } }: Job): Promise<void> {
    const { command, image } = template.spec.containers[0]!;
    const args = [...command!.slice(1, 3), '127.0.0.1', `${this.gatewayPort}`, '0'];
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    this.#relays.set(name, { child, port: Number(await once(child.stdout, 'data')) });
    const pod = await this.#client.create(PODS, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...template.metadata, name, namespace: this.#namespace },
      spec: { ...template.spec, nodeName: this.#namespace },
    });
    const container = { name: 'relay', image, imageID: '', ready: false, restartCount: 0, state: this.state };
    await this.#client.patch(
      PODS,
      keyOf(pod),
      { status: { containerStatuses: [container] } },
      { subresource: 'status' },
    );
  }

  #forward(socket: WebSocket, pod: string): void {
    const send = (channel: number, bytes: Buffer): void => socket.send(Buffer.concat([Buffer.of(channel), bytes]));
    // Port 8443, little-endian.
    for (const channel of [0, 1]) send(channel, Buffer.of(0xfb, 0x20));
    const relay = connect(this.#relays.get(pod)!.port, '127.0.0.1');
    relay.on('data', (bytes: Buffer) => send(0, bytes));
    relay.on('error', (error) => send(1, Buffer.from(error.message))).on('close', () => socket.close());
    socket.on('message', (message: Buffer) => relay.write(message.subarray(1)));
    socket.on('error', () => {}).on('close', () => relay.destroy());
  }
}
