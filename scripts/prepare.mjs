// npm's `prepare` script. It builds the plugin when npm packs this repository or installs it elsewhere, as in
// `npm install --global git+https://…`. It does nothing for `npm ci` in a checkout. Plain JavaScript for Node 20.
import { spawnSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const { env } = process;
const root = dirname(dirname(fileURLToPath(import.meta.url)));
const isRoot = (path) => path !== undefined && existsSync(path) && realpathSync(path) === root;
const isGlobal = env.npm_config_global === 'true' || env.npm_config_location === 'global';

/**
 * Before it packs a git dependency, npm runs `npm install` in its temporary clone. That command inherits --global, so it
 * replaces the package's new folder with a link to the clone, which npm deletes at the end. This puts the folder back.
 */
function undoGlobalLink() {
  const folder = join(env.npm_config_global_prefix, 'lib', 'node_modules', env.npm_package_name);
  if (!isRoot(folder) || !lstatSync(folder).isSymbolicLink()) return;
  unlinkSync(folder);
  mkdirSync(folder);
}

function run(program, ...args) {
  // Redirect stdout to stderr, because `npm pack` must print only the file name.
  const { status, error } = spawnSync(program, args, { cwd: root, stdio: ['ignore', 2, 2] });
  if (status === 0) return;
  console.error(`kubectl-quorum was not built: ${program} ${args[0]} failed. ${error?.message ?? 'See above.'}`);
  process.exit(1);
}

function build() {
  if (!existsSync(join(root, 'node_modules', 'esbuild'))) {
    // The plugin has no native code, so it needs no install script and no compiler.
    const only = [
      '--ignore-scripts',
      '--workspace=cli',
      '--include-workspace-root',
      '--include=dev',
      '--include=optional',
    ];
    const here = ['--global=false', '--location=project', `--prefix=${root}`, '--dry-run=false'];
    run('npm', 'ci', ...only, ...here, '--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error');
  }
  run(process.execPath, 'scripts/bundle.mjs', 'kubectl-quorum');
}

// npm sets this variable for the `npm install` in the clone only. It runs this script again when it packs the clone.
if (env._PACOTE_NO_PREPARE_ !== undefined) {
  if (isGlobal) undoGlobalLink();
} else if (isGlobal || env.npm_command === 'pack' || !isRoot(env.npm_config_local_prefix ?? root)) build();
