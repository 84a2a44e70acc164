/** Entry point of the key derivation thread when running from source. The image uses `main.mjs hsm-kdf`. */
import { runKdfThread } from './kdf-thread.ts';

runKdfThread();
