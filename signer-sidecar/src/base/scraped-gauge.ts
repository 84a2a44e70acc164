import { Gauge, type Registry } from 'prom-client';

/** Registers a gauge that is read at each scrape. The gauge is absent while `read` returns undefined. */
export function scrapedGauge(
  registry: Registry,
  name: string,
  help: string,
  read: () => number | undefined | Promise<number | undefined>,
): void {
  new Gauge({
    name,
    help,
    registers: [registry],
    async collect() {
      const value = await read();
      if (value === undefined) this.remove();
      else this.set(value);
    },
  });
}
