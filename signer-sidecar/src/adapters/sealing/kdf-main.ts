/** Entry of the key derivation thread when the sidecar runs from source; in the image it is `main.mjs hsm-kdf`. */
import { runKdfThread } from './kdf-thread.ts';

runKdfThread();
