#!/usr/bin/env node
/**
 * Bundles each program into `<out>/<program>/main.mjs`. Native modules and WebAssembly are copied to `node_modules/` in
 * that folder, so an image needs only Node.js and the folder. `packages.json` lists the included npm packages for the
 * SBOM. Programs that use the AWS SDK get it as a separate `aws-sdk.mjs`.
 *
 *   node scripts/bundle.mjs [--out dist] [--if-present] [program…]
 *
 * `kubectl-quorum` is the CLI as a single executable file, `<out>/kubectl-quorum/kubectl-quorum`, that needs only
 * Node.js. Its folder is an npm package, ready for `npm pack`.
 *
 * A missing entry point is an error, unless `--if-present` is given. The last line on stdout is JSON: `{"bundled":
 * string[], "missing": string[], "native": string[]}`. `native` lists the copied native binaries, so that a caller can
 * check that they match the image.
 */
import { chmodSync, cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';
import { buildPage } from '../page/src/server/build.mjs';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '..');
const platform = `linux-${process.arch}`;

/** Entry point and native binaries of each program. The names are also the Dockerfile's targets. */
const programs = {
  operator: { entry: 'operator/src/main.ts' },
  // Split, because a gateway and each of its HSM processes hold all the code that they load in memory.
  'signer-sidecar': { entry: 'signer-sidecar/src/main.ts', split: true },
  cli: { entry: 'cli/src/main.ts' },
  // A single file for the PATH, where kubectl finds plugins by name.
  'kubectl-quorum': { entry: 'cli/src/main.ts', single: true },
  'fixture-quorum': { entry: 'e2e/fixtures/quorum/main.ts', binaries: [anvil] },
  'fixture-tessera': { entry: 'e2e/fixtures/tessera/main.ts' },
  'fixture-client': { entry: 'e2e/fixtures/client/main.ts' },
  'fixture-vault': { entry: 'e2e/fixtures/vault/main.ts' },
};

/** Packages outside the bundle. `keep` selects their run-time files, and `with` lists the packages that they load. */
const external = {
  pkcs11js: { keep: (file) => /^(package\.json|LICENSE|index\.js|build\/Release\/pkcs11\.node)$/.test(file) },
  secp256k1: {
    keep: (file) =>
      /^(package\.json|LICENSE|index\.js|bindings\.js|elliptic\.js|lib\/.*)$/.test(file) ||
      new RegExp(`^prebuilds/${platform}/.*glibc.*\\.node$`).test(file) ||
      /^build\/Release\/[^/]*\.node$/.test(file),
    with: ['node-gyp-build'],
  },
  'node-gyp-build': { keep: (file) => /\.(js|json)$|^LICENSE$/.test(file) },
  '@electric-sql/pglite': {
    keep: (file) =>
      /^(package\.json|LICENSE)$/.test(file) ||
      /^dist\/(index\.js|chunk-[^/]*\.js|initdb\.js|fs\/[^/]*\.js)$/.test(file) ||
      /^dist\/[^/]*\.(wasm|data)$/.test(file),
  },
};

/** KubeConfig imports two names through the index of all generated API clients, which would cost 9 MiB of memory. */
const withoutGeneratedClients = {
  name: 'without-generated-clients',
  setup: ({ onLoad }) =>
    onLoad({ filter: /client-node.dist.gen.index\.js$/ }, () => ({
      contents: "export * from './configuration.js'; export * from './servers.js';",
    })),
};

/** Drops the SDK's default credential chain, which falls back to the instance metadata service and is never used. */
const withoutCredentialChain = {
  name: 'without-credential-chain',
  setup: ({ onLoad }) =>
    onLoad({ filter: /@aws-sdk.credential-provider-node.dist-\w+.index\.js$/ }, () => ({
      contents:
        "export const defaultProvider = () => () => Promise.reject(new Error('no credentials are configured'));",
    })),
};

/**
 * Keeps the AWS SDK out of the code that Node.js parses and holds in memory at every start. The SDK becomes a separate
 * file or, in a single-file build, a string that is compiled on first use.
 * @param outputs receives the outputs of the SDK's metafile
 */
const separateAwsSdk = (folder, single, outputs) => ({
  name: 'separate-aws-sdk',
  setup({ onResolve, onLoad }) {
    const filter = /[\\/]aws-sdk\.ts$/;
    if (single) {
      // In a separate namespace, esbuild treats the module as CommonJS regardless of its package type.
      onResolve({ filter }, ({ path: specifier, resolveDir }) => ({
        path: path.relative(root, path.join(resolveDir, specifier)),
        namespace: 'aws-sdk',
      }));
      onLoad({ filter, namespace: 'aws-sdk' }, async ({ path: entry }) => {
        const options = { format: 'cjs', banner: {}, write: false, supported: { 'dynamic-import': false } };
        const { outputFiles, metafile } = await compile(entry, 'aws-sdk.cjs', true, options);
        Object.assign(outputs, metafile.outputs);
        const compiled = `require('node:vm').compileFunction(${JSON.stringify(outputFiles[0].text)}, ['module', 'require'], { filename: 'aws-sdk.cjs' })`;
        return { contents: `${compiled}(module, globalThis.require);` };
      });
      return;
    }
    let built;
    onResolve({ filter }, async ({ path: specifier, resolveDir }) => {
      built ??= compile(path.join(resolveDir, specifier), path.join(folder, 'aws-sdk.mjs'), false);
      Object.assign(outputs, (await built).metafile.outputs);
      return { path: './aws-sdk.mjs', external: true };
    });
  },
});

/**
 * Replaces the page's build step with its result, so that a program carries the page's files and needs no esbuild.
 * @param outputs receives the outputs of the page's metafile
 */
const builtPage = (outputs) => ({
  name: 'built-page',
  setup: ({ onLoad }) =>
    onLoad({ filter: /page.src.server.build\.mjs$/ }, async () => {
      const { files, metafile } = await buildPage();
      Object.assign(outputs, metafile.outputs);
      return { contents: `export const buildPage = async () => (${JSON.stringify({ files })});` };
    }),
});

// A property of globalThis, because a constant called `require` would clash with one that bundled code declares.
const requireBanner =
  "import { createRequire as bundleRequire } from 'node:module'; globalThis.require ??= bundleRequire(import.meta.url);";
// The single file runs on the user's own Node.js. cli/src/node20.ts polyfills what this version lacks.
const OLDEST_NODE = '20.19.0';
const nodeCheck = `{
  const [major, minor] = process.versions.node.split('.').map(Number);
  const [oldest, least] = '${OLDEST_NODE}'.split('.').map(Number);
  if (major < oldest || (major === oldest && minor < least)) {
    console.error('kubectl quorum: this is Node ' + process.versions.node + '; install Node ${OLDEST_NODE} or newer');
    process.exit(1);
  }
}
`;
const { version, license } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { out: { type: 'string', default: 'dist' }, 'if-present': { type: 'boolean', default: false } },
});
const out = path.resolve(root, values.out);
const result = { bundled: [], missing: [], native: [] };

for (const name of positionals.length > 0 ? positionals : Object.keys(programs)) {
  const program = programs[name];
  if (!program) fail(`unknown program ${name}; there are ${Object.keys(programs).join(', ')}`);
  if (!existsSync(path.join(root, program.entry))) {
    if (!values['if-present']) fail(`${name}: ${program.entry} does not exist`);
    result.missing.push(name);
    continue;
  }
  try {
    await bundle(name, program);
  } catch (error) {
    const [first] = error.errors ?? [];
    const where = first?.location ? `${first.location.file}:${first.location.line}: ` : '';
    fail(`${name}: ${where}${first?.text ?? error.message}`);
  }
  result.bundled.push(name);
}
console.log(JSON.stringify(result));

function compile(entry, outfile, single, { plugins = [], ...options } = {}) {
  return build({
    absWorkingDir: root,
    entryPoints: [entry],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: single ? `node${OLDEST_NODE}` : 'node24',
    // A program's source text stays in memory, so minify it. Keep names and short lines for stack traces.
    minifySyntax: true,
    minifyWhitespace: true,
    lineLimit: 200,
    legalComments: 'none',
    metafile: true,
    plugins: [withoutGeneratedClients, withoutCredentialChain, ...plugins],
    logLevel: 'silent',
    logOverride: { 'empty-import-meta': 'silent' },
    banner: {
      js: `${single ? `#!/usr/bin/env node\n${nodeCheck}` : ''}${requireBanner}`,
    },
    define: { QUORUM_VERSION: JSON.stringify(version) },
    external: [...Object.keys(external), 'pg-native', 'bufferutil', 'utf-8-validate', 'pino-pretty'],
    ...options,
  });
}

/** esbuild leaves other characters in regular expressions, and one of them doubles the memory of a file's source text. */
function escapeToAscii(file) {
  const escaped = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const text = readFileSync(file, 'utf8');
  writeFileSync(
    file,
    text.replace(/\\\\|\\?([\x80-\uffff])/g, (match, unit) => (unit ? escaped(unit) : match)),
  );
}

async function bundle(name, { entry, binaries = [], single = false, split = false }) {
  const folder = path.join(out, name);
  rmSync(folder, { recursive: true, force: true });
  const nestedOutputs = {};
  const plugins = [separateAwsSdk(folder, single, nestedOutputs), builtPage(nestedOutputs)];
  const chunks = { splitting: true, outfile: undefined, outdir: folder, outExtension: { '.js': '.mjs' } };
  const options = { plugins, inject: single ? ['cli/src/node20.ts'] : [], ...(split && chunks) };
  const { metafile } = await compile(entry, path.join(folder, single ? name : 'main.mjs'), single, options);
  for (const file of Object.keys(metafile.outputs)) escapeToAscii(path.resolve(root, file));
  Object.assign(metafile.outputs, nestedOutputs);
  const imported = Object.values(metafile.outputs).flatMap(({ imports }) => imports.filter((i) => i.external));
  for (const name of Object.keys(external)) {
    if (imported.some(({ path: specifier }) => specifier === name || specifier.startsWith(`${name}/`))) {
      if (single) fail(`${entry} needs ${name}, which cannot be in a single file`);
      copyPackage(name, path.join(folder, 'node_modules'));
    }
  }
  if (single) {
    chmodSync(path.join(folder, name), 0o755);
    describePackage(name, folder, metafile);
  } else listPackages(folder, metafile);
  for (const binary of binaries) copyBinary(binary(), folder);
}

/** Turns the single-file folder into an npm package without dependencies or install scripts. */
function describePackage(name, folder, metafile) {
  const manifest = {
    name,
    version,
    description: 'Plugin of kubectl for GoQuorum networks that run under quorum-operator',
    license,
    type: 'module',
    bin: { [name]: name },
    engines: { node: `>=${OLDEST_NODE}` },
  };
  writeFileSync(path.join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  writeFileSync(path.join(folder, 'THIRD-PARTY-LICENSES'), licencesOf(metafile));
  // Image builds have neither file, and do not need the package.
  for (const file of ['LICENSE', 'cli/README.md'].filter((file) => existsSync(path.join(root, file)))) {
    cpSync(path.join(root, file), path.join(folder, path.basename(file)));
  }
}

/** Folders of the npm packages that have code in a bundle, relative to the repository. */
function bundledPackages({ outputs }) {
  const inputs = Object.values(outputs).flatMap((output) => Object.keys(output.inputs));
  const folders = inputs.flatMap((input) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(input)?.[0] ?? []);
  return [...new Set(folders)].sort();
}

function identify(folder) {
  const { name, version, license } = JSON.parse(readFileSync(path.join(root, folder, 'package.json'), 'utf8'));
  return { name, version, license };
}

function listPackages(folder, metafile) {
  const copied = Object.keys(external).map((name) => `node_modules/${name}`);
  const folders = [...bundledPackages(metafile), ...copied.filter((one) => existsSync(path.join(folder, one)))];
  writeFileSync(path.join(folder, 'packages.json'), `${JSON.stringify(folders.map(identify))}\n`);
}

/** Collects the licence texts of the bundled packages, which must be distributed with the bundle. */
function licencesOf(metafile) {
  const texts = bundledPackages(metafile).map((folder) => {
    const { name, version, license } = identify(folder);
    const files = readdirSync(path.join(root, folder)).filter((file) => /^(licen[cs]e|notice)/i.test(file));
    // standardwebhooks bundles its own dependencies.
    files.push(...['dist/THIRD_PARTY_LICENSES'].filter((file) => existsSync(path.join(root, folder, file))));
    const said = files.map((file) => readFileSync(path.join(root, folder, file), 'utf8').trim());
    return [`${name} ${version}: ${license}`, ...said].join('\n\n');
  });
  return `${texts.join(`\n\n${'-'.repeat(80)}\n\n`)}\n`;
}

function copyPackage(name, modules) {
  const source = path.join(root, 'node_modules', name);
  if (!existsSync(source)) fail(`${name} is not installed; run npm ci`);
  for (const entry of readdirSync(source, { recursive: true, withFileTypes: true })) {
    const file = path.relative(source, path.join(entry.parentPath, entry.name));
    if (!entry.isFile() || !external[name].keep(file)) continue;
    const target = path.join(modules, name, file);
    mkdirSync(path.dirname(target), { recursive: true });
    cpSync(path.join(source, file), target);
    if (file.endsWith('.node')) result.native.push(path.relative(out, target));
  }
  for (const dependency of external[name].with ?? []) copyPackage(dependency, modules);
}

function copyBinary(source, folder) {
  const target = path.join(folder, 'bin', path.basename(source));
  mkdirSync(path.dirname(target), { recursive: true });
  cpSync(source, target);
  chmodSync(target, 0o755);
  result.native.push(path.relative(out, target));
}

/** anvil has one npm package per platform. */
function anvil() {
  const name = `@foundry-rs/anvil-linux-${process.arch === 'x64' ? 'amd64' : process.arch}`;
  try {
    const packageFile = createRequire(path.join(root, 'e2e/package.json')).resolve(`${name}/package.json`);
    return path.join(path.dirname(packageFile), 'bin/anvil');
  } catch {
    return fail(`${name} is not installed; run npm ci on Linux, or build the image from source`);
  }
}

function fail(message) {
  console.error(`bundle: ${message}`);
  process.exit(1);
}
