/** Entry point of the HSM process when running from source. The image uses `main.mjs hsm-worker`. */
import { enableCompileCache, flushCompileCache } from 'node:module';
import { fileURLToPath } from 'node:url';

// The cache halves the start time. NODE_COMPILE_CACHE cannot enable it, because this process inherits no environment.
enableCompileCache(fileURLToPath(new URL('../../../../node_modules/.cache/compile', import.meta.url)));
const { runHsmWorker } = await import('./worker.ts');
flushCompileCache(); // Node.js writes it at exit, but this process is often killed
runHsmWorker();
