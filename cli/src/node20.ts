/**
 * Polyfills for the APIs that the plugin and its libraries use and Node.js 20 lacks. scripts/bundle.mjs puts this
 * module first in the bundle, so that the plugin runs on any Node.js that can start the demo. It has no effect on
 * Node.js 22.19 and newer.
 */
import workerThreads from 'node:worker_threads';
import zlib from 'node:zlib';

function provide(owner: object, name: string, value: unknown): void {
  if (!(name in owner)) Object.defineProperty(owner, name, { value, writable: true, configurable: true });
}

function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T, index: number) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  let index = 0;
  for (const item of items) {
    const key = keyOf(item, index++);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key)?.push(item);
  }
  return groups;
}

provide(Map, 'groupBy', groupBy);
provide(Object, 'groupBy', <T>(items: Iterable<T>, keyOf: (item: T, index: number) => PropertyKey) =>
  Object.setPrototypeOf(Object.fromEntries(groupBy(items, keyOf)), null),
);
provide(Promise, 'withResolvers', () => {
  const resolvers = {};
  const promise = new Promise((resolve, reject) => Object.assign(resolvers, { resolve, reject }));
  return { promise, ...resolvers };
});

// undici refers to these two while it loads, for its fetch() and its decompression. The plugin uses neither.
provide(workerThreads, 'markAsUncloneable', () => undefined);
provide(zlib, 'createZstdDecompress', () => {
  throw new Error('zstd needs Node.js 22.19 or newer');
});
