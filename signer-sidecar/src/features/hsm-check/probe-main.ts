/** Entry point of the probe process when running from source. The image uses `main.mjs hsm-probe`. */
import { enableCompileCache, flushCompileCache } from 'node:module';
import { fileURLToPath } from 'node:url';

enableCompileCache(fileURLToPath(new URL('../../../../node_modules/.cache/compile', import.meta.url)));
const { runProbe } = await import('./probe.ts');
flushCompileCache();
await runProbe();
