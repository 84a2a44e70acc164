/** Runs a Tessera stand-in for the growth benchmark, until that process disconnects. */
import { LocalTessera } from './local-tessera.ts';

const tessera = await LocalTessera.start();
const { name, url, tls, folder } = tessera;
process.once('disconnect', () => {
  tessera.remove();
  process.exit();
});
process.send!({ name, url, tls, folder });
