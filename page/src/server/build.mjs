// Builds the page in memory. scripts/bundle.mjs replaces this module with its result. Plain JavaScript for Node 20.
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

export async function buildPage() {
  const { outputFiles, metafile } = await build({
    absWorkingDir: fileURLToPath(new URL('../../..', import.meta.url)),
    entryPoints: ['index.html', 'icon.svg', 'main.tsx', 'style.css'].map((name) => `page/src/browser/${name}`),
    loader: { '.html': 'copy', '.svg': 'copy' },
    outdir: 'page/dist',
    write: false,
    metafile: true,
    bundle: true,
    minify: true,
    format: 'esm',
    target: ['chrome111', 'firefox115', 'safari16.4'],
    tsconfigRaw: { compilerOptions: { jsx: 'react-jsx', jsxImportSource: 'preact' } },
    logLevel: 'silent',
  });
  return { files: Object.fromEntries(outputFiles.map(({ path, text }) => [basename(path), text])), metafile };
}
