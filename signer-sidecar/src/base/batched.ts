import { AsyncResource } from 'node:async_hooks';
import { setImmediate as nextTurn } from 'node:timers/promises';

/** Another gateway accepts 100 calls per batch, unless its node is configured differently. */
const MAX_BATCH = 50;

/**
 * Returns a function whose calls in one turn of the event loop share one read of their source. A read begins after its
 * calls, so unlike a cached result, none is older than its call.
 * @param readAll returns one result per item, in order. It runs outside the response budget of any request.
 */
export function batched<Source extends object, Item, Result>(
  readAll: (source: Source, items: Item[]) => Promise<Result[]>,
): (source: Source, item: Item) => Promise<Result> {
  const read = AsyncResource.bind(readAll);
  const open = new WeakMap<Source, { items: Item[]; results: Promise<Result[]> }>();
  return async (source, item) => {
    let batch = open.get(source);
    if (batch === undefined || batch.items.length === MAX_BATCH) {
      const items: Item[] = [];
      const results = nextTurn().then(() => {
        if (open.get(source)?.items === items) open.delete(source);
        return read(source, items);
      });
      batch = { items, results };
      open.set(source, batch);
    }
    const at = batch.items.push(item) - 1;
    return (await batch.results)[at]!;
  };
}
