import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { KubeMetrics } from '@quorum-operator/common/kube/metrics.ts';
import { type Key, type KubeObject, keyString } from '@quorum-operator/common/kube/types.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import { Registry } from 'prom-client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Controller, type ControllerOptions, ownerKeys } from './controller.ts';
import type { ChangeEvent, ChangeHandler, InformerView } from './informer.ts';
import { Store } from './store.ts';

/** Stand-in informer whose events the test triggers. */
class ScriptedInformer implements InformerView {
  readonly type = { group: '', version: 'v1', plural: 'things', kind: 'Thing', namespaced: true };
  readonly metrics = new KubeMetrics(new Registry());
  readonly store = new Store();
  readonly synced: Promise<void>;
  readonly #handlers = new Set<ChangeHandler>();
  sync!: () => void;
  hasSynced = false;

  constructor(synced = true) {
    this.synced = new Promise((resolve) => {
      this.sync = () => {
        this.hasSynced = true;
        resolve();
      };
    });
    if (synced) {
      this.sync();
    }
  }

  get(key: Key) {
    return this.store.get(key);
  }

  list() {
    return this.store.list();
  }

  byIndex() {
    return [];
  }

  addIndexer() {}

  onChange(handler: ChangeHandler) {
    this.#handlers.add(handler);
    return () => this.#handlers.delete(handler);
  }

  get handlers() {
    return this.#handlers.size;
  }

  put(object: KubeObject, initial = false) {
    const old = this.store.get(object.metadata);
    this.store.set(object);
    this.emit(old ? { type: 'updated', object, old, initial } : { type: 'added', object, initial });
  }

  emit(event: ChangeEvent) {
    for (const handler of this.#handlers) {
      handler(event);
    }
  }
}

const thing = (name: string, more: Partial<KubeObject['metadata']> = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Thing',
  metadata: { namespace: 'n', name, ...more },
});

function setup(options: Partial<ControllerOptions> & Pick<ControllerOptions, 'reconcile'>) {
  const primary = new ScriptedInformer();
  const lines: Record<string, unknown>[] = [];
  const log = pino({ level: 'debug' }, { write: (line: string) => void lines.push(JSON.parse(line)) });
  const controller = new Controller({ name: 'thing', primary, log, ...options });
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const metrics = (options.primary ?? primary).metrics;
  const metric = async (name: string) => {
    const { values } = await metrics.registry.getSingleMetric(name)!.get();
    return Object.fromEntries(values.map(({ labels, value }) => [labels.result ?? '', value]));
  };
  return { primary, controller, stop, lines, metric, metrics };
}

describe('Controller', () => {
  it('coalesces changes per key, and logs the key and a reconcile ID', async () => {
    const reconciled: string[] = [];
    const { primary, controller, stop, lines } = setup({
      reconcile: async (key, { log, now }) => {
        reconciled.push(keyString(key));
        log.info({ at: now() }, 'looked');
        return { kind: 'done' };
      },
      now: () => new Date(0),
    });
    const running = controller.run(stop.signal);
    primary.put(thing('a'));
    primary.put(thing('a'));
    primary.put(thing('b'));
    await until(() => reconciled.length >= 2, 'reconciles');
    expect(reconciled).toEqual(['n/a', 'n/b']);
    expect(lines.find(({ msg }) => msg === 'looked')).toMatchObject({
      controller: 'thing',
      namespace: 'n',
      name: 'a',
      at: '1970-01-01T00:00:00.000Z',
      reconcileID: expect.stringMatching(/^[0-9a-f-]{36}$/),
    });
    stop.abort();
    await running;
    expect(primary.handlers).toBe(0);
  });

  it('waits for all caches to sync, and reconciles changed objects before the initial list', async () => {
    const late = new ScriptedInformer(false);
    const reconciled: string[] = [];
    const { primary, controller, stop } = setup({
      reconcile: async ({ name }) => {
        reconciled.push(name);
        return { kind: 'done' };
      },
      watches: [{ informer: late, keys: () => [] }],
    });
    void controller.run(stop.signal);
    primary.put(thing('old'), true);
    primary.put(thing('new'));
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(reconciled).toEqual([]);
    late.sync();
    await until(() => reconciled.length === 2, 'reconciles');
    expect(reconciled).toEqual(['new', 'old']);
  });

  it('enqueues both the old and the new owner of a watched object', async () => {
    const children = new ScriptedInformer();
    const reconciled: string[] = [];
    const { controller, stop } = setup({
      reconcile: async (key) => {
        reconciled.push(keyString(key));
        return { kind: 'done' };
      },
      watches: [{ informer: children, keys: ownerKeys('Thing', 'example.io') }],
    });
    const owned = (name: string) =>
      thing('child', {
        ownerReferences: [
          { apiVersion: 'example.io/v1', kind: 'Thing', name, uid: '1', controller: true },
          { apiVersion: 'other.io/v1', kind: 'Thing', name: 'stranger', uid: '2', controller: true },
          { apiVersion: 'example.io/v1', kind: 'Thing', name: 'bystander', uid: '3' },
        ],
      });
    void controller.run(stop.signal);
    children.put(owned('a'));
    await until(() => reconciled.length === 1, 'the owner');
    children.put(owned('b'));
    await until(() => reconciled.length === 3, 'both owners');
    expect(reconciled.sort()).toEqual(['n/a', 'n/a', 'n/b']);
  });

  it('retries a failed reconcile with exponential backoff', async () => {
    const times: number[] = [];
    const { primary, controller, stop, metric, lines } = setup({
      reconcile: async () => {
        times.push(performance.now());
        if (times.length <= 4) {
          throw new KubeApiError({ code: 500, reason: 'X', message: 'm', request: 'GET /' });
        }
        return { kind: 'done' };
      },
      backoff: { baseMs: 20, maxMs: 1_000 },
    });
    void controller.run(stop.signal);
    primary.put(thing('a'));
    await until(() => times.length === 5, 'the retries');
    const gaps = times.slice(1).map((time, index) => time - times[index]!);
    for (const [index, gap] of gaps.entries()) {
      expect(gap).toBeGreaterThanOrEqual(20 * 2 ** index - 1);
    }
    expect(await metric('controller_runtime_reconcile_total')).toMatchObject({ error: 4, success: 1 });
    expect(await metric('controller_runtime_reconcile_panics_total')).toEqual({ '': 0 });
    expect(await metric('workqueue_retries_total')).toEqual({ '': 4 });
    expect(lines.filter(({ msg }) => msg === 'Reconcile failed').map(({ retryMs }) => retryMs)).toEqual([
      20, 40, 80, 160,
    ]);
  });

  it('retries after a programming error and counts it as a panic', async () => {
    let runs = 0;
    const { primary, controller, stop, metric, lines } = setup({
      reconcile: (() => {
        runs += 1;
        if (runs === 1) {
          // Throw synchronously.
          throw new TypeError('bug');
        }
        return Promise.resolve({ kind: 'done' });
      }) as ControllerOptions['reconcile'],
    });
    void controller.run(stop.signal);
    primary.put(thing('a'));
    await until(() => runs === 2, 'the retry');
    expect(await metric('controller_runtime_reconcile_panics_total')).toEqual({ '': 1 });
    expect(lines.some(({ msg }) => msg === 'Reconcile failed because of a programming error')).toBe(true);
  });

  it('requeues after the requested delay, and immediately after a change', async () => {
    const times: number[] = [];
    const { primary, controller, stop, metric } = setup({
      reconcile: async () => {
        times.push(performance.now());
        return times.length === 1 ? { kind: 'requeue', afterSeconds: 0.1 } : { kind: 'requeue', afterSeconds: 3600 };
      },
    });
    void controller.run(stop.signal);
    primary.put(thing('a'));
    await until(() => times.length === 2, 'the second reconcile');
    expect(times[1]! - times[0]!).toBeGreaterThanOrEqual(99);
    primary.put(thing('a'));
    await until(() => times.length === 3, 'the reconcile after the change');
    expect(await metric('controller_runtime_reconcile_total')).toMatchObject({ requeue_after: 3, error: 0 });
  });

  it('reconciles a change before pending requeues', async () => {
    const reconciled: string[] = [];
    const names = ['idle-0', 'idle-1', 'idle-2', 'idle-3'];
    let release!: () => void;
    const gate = new Promise<void>((resolve) => {
      release = resolve;
    });
    const { primary, controller, stop } = setup({
      reconcile: async ({ name }) => {
        reconciled.push(name);
        if (reconciled.length <= names.length) return { kind: 'requeue', afterSeconds: 0.05 };
        await gate;
        return { kind: 'done' };
      },
    });
    void controller.run(stop.signal);
    for (const name of names) primary.put(thing(name));
    await until(() => reconciled.length > names.length, 'the first requeue');
    // Wait until the other requeues are due.
    await new Promise((resolve) => setTimeout(resolve, 100));
    primary.put(thing('changed'));
    release();
    await until(() => reconciled.length > 2 * names.length, 'all reconciles');
    expect(reconciled.slice(names.length)).toEqual(['idle-0', 'changed', 'idle-1', 'idle-2', 'idle-3']);
  });

  it('yields to the event loop between reconciles that do no I/O', async () => {
    let reconciles = 0;
    let before = 0;
    const { primary, controller, stop } = setup({
      reconcile: async () => {
        reconciles += 1;
        if (reconciles === 1) setImmediate(() => (before = reconciles));
        return { kind: 'done' };
      },
    });
    void controller.run(stop.signal);
    for (let index = 0; index < 100; index += 1) primary.put(thing(`idle-${index}`));
    await until(() => reconciles === 100, 'all reconciles');
    expect(before).toBeLessThan(5);
  });

  it('does not retry a stalled resource until it changes', async () => {
    let runs = 0;
    const { primary, controller, stop, metric } = setup({
      reconcile: async () => {
        runs += 1;
        return { kind: 'stalled', reason: 'KeyLost', message: 'm' };
      },
    });
    void controller.run(stop.signal);
    primary.put(thing('a'));
    await until(() => runs === 1, 'the first run');
    await new Promise((resolve) => setTimeout(resolve, 100));
    expect(runs).toBe(1);
    expect(await metric('controller_runtime_terminal_reconcile_errors_total')).toEqual({ '': 1 });
    primary.put(thing('a'));
    await until(() => runs === 2, 'the second run');
  });

  it('resyncs existing resources periodically, but not deleted ones', async () => {
    const reconciled: string[] = [];
    const { primary, controller, stop } = setup({
      reconcile: async ({ name }) => {
        reconciled.push(name);
        return { kind: 'done' };
      },
      resyncSeconds: 0.05,
    });
    void controller.run(stop.signal);
    primary.put(thing('a'));
    controller.enqueue({ namespace: 'n', name: 'gone' });
    await until(() => reconciled.filter((name) => name === 'a').length >= 3, 'resyncs');
    expect(reconciled.filter((name) => name === 'gone')).toHaveLength(1);
  });

  it('reconciles different keys concurrently, never one key twice at once, and reports metrics', async () => {
    let active = 0;
    let most = 0;
    const busy = new Set<string>();
    let release!: () => void;
    const gate = new Promise<void>((resolve) => {
      release = resolve;
    });
    let done = 0;
    const { primary, controller, stop, metrics } = setup({
      concurrency: 3,
      reconcile: async ({ name }) => {
        expect(busy.has(name)).toBe(false);
        busy.add(name);
        most = Math.max(most, ++active);
        await gate;
        active -= 1;
        busy.delete(name);
        done += 1;
        return { kind: 'done' };
      },
    });
    void controller.run(stop.signal);
    for (const name of ['a', 'b', 'c', 'd', 'e', 'a', 'b']) {
      primary.put(thing(name));
    }
    await until(() => active === 3, 'three workers');
    primary.put(thing('a'));
    const text = await metrics.registry.metrics();
    expect(text).toContain('controller_runtime_active_workers{controller="thing"} 3');
    expect(text).toContain('controller_runtime_max_concurrent_reconciles{controller="thing"} 3');
    expect(text).toContain('workqueue_depth{name="thing",controller="thing",priority="0"} 2');
    expect(text).toContain('workqueue_depth{name="thing",controller="thing",priority="-100"} 0');
    release();
    await until(() => done === 6, 'all keys are reconciled, and the changed key twice');
    expect(most).toBe(3);
  });

  it('logs and counts a reconcile that exceeds the timeout', async () => {
    let release!: () => void;
    const { primary, controller, stop, metric, lines } = setup({
      timeoutMs: 20,
      reconcile: () =>
        new Promise((resolve) => {
          release = () => resolve({ kind: 'done' });
        }),
    });
    void controller.run(stop.signal);
    primary.put(thing('a'));
    await until(() => lines.some(({ level }) => level === 40), 'the warning');
    expect(await metric('controller_runtime_reconcile_timeouts_total')).toEqual({ '': 1 });
    release();
  });

  it('finishes running reconciles on shutdown and starts no new ones', async () => {
    const reconciled: string[] = [];
    let ended = false;
    const { primary, controller, stop } = setup({
      reconcile: async ({ name }, { signal }) => {
        reconciled.push(name);
        await new Promise((resolve) => signal.addEventListener('abort', resolve));
        await new Promise((resolve) => setTimeout(resolve, 50));
        ended = true;
        return { kind: 'done' };
      },
    });
    const running = controller.run(stop.signal);
    primary.put(thing('a'));
    primary.put(thing('b'));
    await until(() => reconciled.length === 1, 'the first reconcile');
    stop.abort();
    await running;
    expect(ended).toBe(true);
    expect(reconciled).toEqual(['a']);
  });

  it('initializes all metric series to zero', async () => {
    const { metrics } = setup({ reconcile: async () => ({ kind: 'done' }) });
    const text = await metrics.registry.metrics();
    for (const result of ['success', 'error', 'requeue', 'requeue_after']) {
      expect(text).toContain(`controller_runtime_reconcile_total{controller="thing",result="${result}"} 0`);
    }
    expect(text).toContain('controller_runtime_reconcile_panics_total{controller="thing"} 0');
    expect(text).toContain('workqueue_adds_total{name="thing",controller="thing"} 0');
    expect(text).toContain('controller_runtime_reconcile_time_seconds_count{controller="thing"} 0');
  });
});

describe('debouncing with debounceMs', () => {
  it('coalesces a burst of watch events without delaying a single event', async () => {
    const watched = new ScriptedInformer();
    const at: number[] = [];
    const { primary, controller, stop } = setup({
      debounceMs: 4_000,
      reconcile: async () => {
        at.push(performance.now());
        return { kind: 'done' };
      },
      watches: [{ informer: watched, keys: () => [{ namespace: 'n', name: 'a' }] }],
    });
    void controller.run(stop.signal);
    primary.store.set(thing('a'));
    const changedAt = performance.now();
    watched.put(thing('child-1'));
    await until(() => at.length === 1, 'the first change is reconciled');
    expect(at[0]! - changedAt).toBeLessThan(3_900);
    for (let index = 0; index < 20; index += 1) {
      watched.put(thing(`child-${index}`, { resourceVersion: String(index) }));
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
    await until(() => at.length === 2, 'the burst is reconciled');
    expect(at[1]! - at[0]!).toBeGreaterThan(3_990);
    primary.put(thing('a', { generation: 2 }));
    await until(() => at.length === 3, 'a change of the resource itself is reconciled');
    expect(at[2]! - at[1]!).toBeLessThan(3_900);
  });
});
