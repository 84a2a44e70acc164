import { hash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Manifest, Reply } from '@quorum-operator/common/test/api-server/api-client.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { timestamp } from '../../src/base/timestamp.ts';
import { unexplained } from './completeness.ts';
import { type ControlPlane, OPERATOR_USER } from './control-plane.ts';
import { COLLIDING, copyOf, EDITS, FOREIGN_LABEL, foreignObject, INITIAL, type Pick, resource } from './manifests.ts';
import { isKept, Model } from './model.ts';
import { API_VERSION, idOf, isResource, Network, type Snapshot } from './network.ts';

const STEPS = 10;
const CASCADES = ['Background', 'Foreground', 'Orphan'];
/** Longer than the operator's 10 s between retries of a rejected write. */
const QUIET_MS = 12_000;
const SETTLE_MS = 90_000;

/** One random sequence of user actions on a network. The seed fixes the choices, but not their timing. */
export class Sequence {
  /** The actions so far, with the status codes of the API server. */
  readonly trace: string[] = [];
  readonly #seed: number;
  readonly #network: Network;
  readonly #model = new Model();
  readonly #initial: readonly string[];
  /** Resources that had `deletionPolicy: Delete` at some time. */
  readonly #hadDelete = new Set<string>();
  #step = 0;
  #draws = 0;

  constructor(plane: ControlPlane, seed: number) {
    this.#seed = seed;
    this.#network = new Network(plane, `seed${seed}`, seed % 2 === 0);
    this.#initial = [`Consortium/${this.#network.name}`, ...INITIAL];
  }

  /** Returns the violated invariants. */
  async run(): Promise<string[]> {
    await this.#createNamespace();
    if (this.#pick([true, false, false])) await this.#plant();
    for (const id of this.#initial) await this.#apply(id);
    await this.#settle(0);
    const { violations } = this.#model;
    for (this.#step = 1; this.#step <= STEPS; this.#step += 1) {
      this.#draws = 0;
      const pauseMs = this.#pick([0, 300, 1_000]);
      if (violations.size === 0) await this.#act(await this.#observe());
      await this.#recordChain();
      // Varies how much of its work the operator has done before the next action.
      await sleep(pauseMs);
    }
    await this.#settle(QUIET_MS);
    if (violations.size === 0) await this.#repair(await this.#observe());
    await this.#settle(QUIET_MS);
    return [...violations];
  }

  readonly #pick: Pick = (choices) => {
    const random = hash('sha256', `${this.#seed}/${this.#step}/${this.#draws++}`, 'buffer').readUInt32BE();
    return choices[random % choices.length]!;
  };

  async #act(snapshot: Snapshot): Promise<unknown> {
    const pick = this.#pick;
    const objects = [...snapshot.values()].filter(({ metadata }) => !metadata.deletionTimestamp);
    const resources = objects.filter(isResource);
    const [target, child] = [
      pick(resources),
      pick(objects.filter((object) => !isResource(object) && object.kind !== 'Namespace' && object.metadata.labels)),
    ];
    const suspendable = pick(resources.filter(({ kind }) => kind !== 'HsmSigner' && kind !== 'TesseraNode'));
    const absent = (ids: readonly string[]) => pick(ids.filter((id) => !snapshot.has(id)));
    if (!suspendable) return this.#apply(absent(this.#initial) ?? absent(COLLIDING));
    const weighted: [weight: number, action: () => Promise<unknown>][] = [
      [3, () => this.#apply(absent(this.#initial) ?? absent(COLLIDING))],
      [2, () => this.#apply(absent(COLLIDING) ?? COLLIDING[0])],
      [4, () => this.#edit(target, pick(EDITS[target.kind]!))],
      [4, () => this.#delete(target, pick(CASCADES))],
      [3, () => this.#recreate(target)],
      [1, () => this.#replace(target)],
      [5, () => this.#delete(child, pick(CASCADES))],
      [2, () => this.#edit(suspendable, { suspend: !suspendable.spec.suspend })],
      [2, () => this.#plant()],
      [1, () => this.#restore()],
      [1, () => this.#restartOperator()],
    ];
    return pick(weighted.flatMap(([weight, action]) => Array(weight).fill(action)))();
  }

  /** Stand-in for running nodes: records a higher block and an unclean exit while the operator reacts to an action. */
  async #recordChain(): Promise<void> {
    const { name, namespace } = this.#network;
    const number = 100 * this.#step;
    const lastStop = { time: timestamp(new Date()), message: 'killed', block: number, headVerified: false };
    for (const [kind, metadata, status] of [
      ['Consortium', { name }, { highestBlock: { number } }],
      ['QuorumNode', { name: 'v', namespace }, { lastStop }],
    ] as const) {
      const reply = await this.#network.patch({ apiVersion: API_VERSION, kind, metadata }, { status }, '/status');
      if (reply.status === 200) this.#model.observeStatus(JSON.parse(reply.text));
      else if (reply.status !== 404) throw new Error(reply.text);
    }
  }

  /** Removes the causes that hide others, so that the end also shows whether the network comes back. */
  async #repair(snapshot: Snapshot): Promise<void> {
    for (const object of snapshot.values()) {
      if (object.metadata.labels?.[FOREIGN_LABEL]) await this.#delete(object, 'Background');
      if (isResource(object) && object.spec.suspend) await this.#edit(object, { suspend: false });
    }
    for (const id of this.#initial) if (!snapshot.has(id)) await this.#apply(id);
  }

  async #createNamespace(): Promise<void> {
    const { name, namespace } = this.#network;
    const labels = { 'quorum-operator.io/consortium': name, 'quorum-operator.io/organization': 'alpha' };
    const annotations = { 'quorum-operator.io/confirm-deletion': namespace };
    await this.#network.create({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: namespace, labels, annotations },
    });
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await this.#network.create({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'backups', namespace },
      spec,
    });
  }

  async #apply(id: string): Promise<void> {
    const manifest = resource(this.#network, id, this.#pick);
    const { deletionPolicy, signerRef, database, placement } = manifest.spec;
    const reply = await this.#network.create(manifest);
    this.#log(`apply ${id} ${JSON.stringify({ deletionPolicy, signerRef, database, placement })}`, reply);
    if (this.#initial.includes(id) && reply.status !== 201) throw new Error(reply.text);
  }

  async #edit(target: Manifest, spec: object): Promise<void> {
    this.#log(`edit ${idOf(target)} ${JSON.stringify(spec)}`, await this.#network.patch(target, { spec }));
  }

  async #delete(target: Manifest, cascade: string): Promise<boolean> {
    // A change to Retain protects the keys only once the operator has seen it.
    if (this.#hadDelete.has(idOf(target)) && target.spec.deletionPolicy === 'Retain') await this.#settle(1_000);
    const isDeleted = this.#log(`delete ${idOf(target)} ${cascade}`, await this.#network.delete(target, cascade));
    if (isDeleted) this.#model.deleted(target, cascade);
    return isDeleted;
  }

  /** `kubectl replace`, which also removes finalizers. */
  async #replace(target: Manifest): Promise<void> {
    const copy = copyOf(target);
    copy.metadata.resourceVersion = target.metadata.resourceVersion;
    this.#log(`replace ${idOf(target)}`, await this.#network.replace(copy));
  }

  /** `kubectl replace --force`. */
  async #recreate(target: Manifest): Promise<void> {
    if (!(await this.#delete(target, this.#pick(CASCADES)))) return;
    await this.#gone(target);
    this.#log(`create ${idOf(target)} again`, await this.#network.create(copyOf(target)));
  }

  async #plant(): Promise<void> {
    const object = foreignObject(this.#network, this.#pick);
    this.#log(`create foreign ${idOf(object)}`, await this.#create(object));
  }

  /** Recreates the network from a copy. Admission refuses some objects, as it does with `kubectl create`. */
  async #restore(): Promise<void> {
    await this.#settle(1_000);
    const objects = [...(await this.#observe()).values()];
    for (const kind of ['Consortium', 'Namespace']) {
      for (const object of objects.filter((one) => one.kind === kind)) {
        this.#log(`delete ${idOf(object)} for a restore`, await this.#network.delete(object));
        await this.#gone(object);
      }
    }
    this.#model.restored();
    // The garbage collector deletes a copy whose owner is gone, so the manual says to restore keys without owners.
    const keepsOwners = this.#pick([true, false]);
    const copies = objects.map((object) => copyOf(object, keepsOwners && !isKept(idOf(object))));
    let restored = 0;
    for (const copy of copies) if ((await this.#create(copy)).status === 201) restored += 1;
    this.trace.push(`restore ${restored} of ${objects.length} objects${keepsOwners ? ' with their owners' : ''}`);
  }

  async #restartOperator(): Promise<void> {
    this.trace.push('restart the operator');
    await this.#network.plane.restartOperator();
  }

  async #create(object: Manifest): Promise<Reply> {
    const reply = await this.#network.create(object);
    if (reply.status === 201 && object.metadata.labels?.[FOREIGN_LABEL]) this.#model.addForeign(JSON.parse(reply.text));
    return reply;
  }

  #gone(object: Manifest): Promise<void> {
    const what = `the deletion of ${idOf(object)} after:\n${this.trace.join('\n')}`;
    return poll(async () => !(await this.#network.get(object)), { timeoutMs: SETTLE_MS, everyMs: 200, what });
  }

  #log(action: string, { status }: Reply): boolean {
    this.trace.push(`${action}: ${status}`);
    return status < 300;
  }

  async #observe(): Promise<Snapshot> {
    await this.#network.runTokenJobs();
    const snapshot = await this.#network.snapshot();
    this.#model.observe(snapshot);
    for (const [id, { spec }] of snapshot) if (spec?.deletionPolicy === 'Delete') this.#hadDelete.add(id);
    return snapshot;
  }

  /** Waits until every resource is explained, and the operator has written nothing for `quietMs`. */
  async #settle(quietMs: number): Promise<void> {
    const startedAt = Date.now();
    const { violations } = this.#model;
    while (violations.size === 0) {
      const readyAt = await this.#network.plane.operatorReady;
      const open = unexplained(await this.#observe(), this.#model.hasLosses);
      const recent = (ms: number) =>
        this.#network.writes().filter(({ user, time }) => user === OPERATOR_USER && Date.parse(time) > Date.now() - ms);
      const waitedMs = Date.now() - Math.max(startedAt, readyAt);
      if (open.length === 0 && waitedMs >= quietMs && recent(quietMs).length === 0) return;
      if (waitedMs > SETTLE_MS) {
        const writes = recent(QUIET_MS).map(
          ({ verb, resource: type, name }) => `writes do not stop: ${verb} ${type} ${name}`,
        );
        for (const violation of [...open, ...writes]) violations.add(violation);
      }
      await sleep(1_000);
    }
  }
}
