/** The import rules of the repository, for dependency-cruiser. docs/architecture.md explains them. */
import type { IForbiddenRuleType } from 'dependency-cruiser';

/** A package imports only packages before it, in its tests too. */
export const PACKAGES = ['common', 'page', 'signer-sidecar', 'operator', 'cli', 'tools', 'e2e'];

/** A layer imports only layers before it. */
const LAYERS = {
  operator: ['base', 'runtime', 'domain', 'controllers', 'main.ts'],
  'signer-sidecar': ['base', 'adapters', 'features', 'server', 'programs', 'main.ts'],
};

/** Tests and their fixtures. They may use any layer of their package. */
const TESTS = '\\.test\\.ts$|^[^/]+/test/';

export const FEATURES: RegExp = /^signer-sidecar\/src\/features\//;
/** The part of the rule `typed-node` that needs no import: untyped calls, and geth's error texts. */
export const UNTYPED_NODE_USE: RegExp =
  /\.(call|batch)\(|\bbatch(Of|WithSplitting)\b|missing trie node|\.test\([\w.]+\.message\)/;

const PRODUCT = '^(common|page|signer-sidecar|operator|cli)/src/';
const oneOf = (names: readonly string[]): string => `(${names.join('|')})`;

const packageOrder = PACKAGES.slice(0, -1).map((name, index) => ({
  name: 'package-order',
  comment: `A package imports only earlier ones: ${PACKAGES.join(', ')}.`,
  from: { path: `^${name}/` },
  to: { path: `^${oneOf(PACKAGES.slice(index + 1))}/` },
}));

const layerOrder = Object.entries(LAYERS).flatMap(([name, layers]) =>
  layers.map((layer, index) => ({
    name: `${name}-layers`,
    comment: `Code in ${name} is in a layer and imports only earlier ones: ${layers.join(', ')}.`,
    from: { path: `^${name}/src/${layer}`, pathNot: TESTS },
    to: { path: `^${name}/src/`, pathNot: `^${name}/src/${oneOf(layers.slice(0, index + 1))}` },
  })),
);

const rules: IForbiddenRuleType[] = [
  ...packageOrder,
  ...layerOrder,
  { name: 'no-file-cycle', comment: 'Move what both files need to a third.', from: {}, to: { circular: true } },
  {
    name: 'no-path-to-package',
    comment: 'Import another package by its name, @quorum-operator/….',
    from: { path: '^([^/]+)/' },
    to: { dependencyTypes: ['local'], pathNot: '^$1/' },
  },
  {
    name: 'declared-exports',
    comment: 'The file does not exist, or is missing from "exports" in its package.json.',
    from: {},
    to: { couldNotResolve: true, path: '^(\\.|@quorum-operator/)' },
  },
  {
    name: 'product-without-tests',
    comment: 'Product code imports no tests or fixtures.',
    from: { path: PRODUCT, pathNot: TESTS },
    to: { path: TESTS },
  },
  {
    name: 'sidecar-by-contract',
    comment: 'The operator and the CLI know the sidecar only through common/.',
    from: { path: '^(operator|cli)/src/', pathNot: TESTS },
    // `plan` describes an edit in the words of an administrators' change. See ADR 0093.
    to: { path: '^signer-sidecar/', pathNot: '^signer-sidecar/src/features/configuration/preview\\.ts$' },
  },
  {
    name: 'independent-controllers',
    comment: 'Controllers do not import each other. Move what they share to domain/.',
    from: { path: '^operator/src/controllers/([^/]+)/', pathNot: TESTS },
    to: { path: '^operator/src/controllers/', pathNot: '^operator/src/controllers/$1/' },
  },
  {
    name: 'typed-node',
    comment: 'Features reach the node through the typed methods of adapters/geth. Add one to chain.ts.',
    from: { path: FEATURES.source, pathNot: TESTS },
    to: { path: '^signer-sidecar/src/adapters/geth/(upstream|post|call-socket)\\.ts$' },
  },
  {
    name: 'independent-payees',
    comment: 'Policies, payments and changes import payees. Declare what payees need of a feature as an interface.',
    from: { path: `${FEATURES.source}payees/`, pathNot: TESTS },
    to: { path: FEATURES.source, pathNot: `${FEATURES.source}payees/` },
  },
  {
    name: 'generic-runtime',
    comment: 'The Kubernetes client and the controller runtime know nothing of our resources.',
    from: { path: '^(operator/src/runtime|common/src/kube)/', pathNot: TESTS },
    to: { path: PRODUCT, pathNot: '^(operator/src/runtime|common/src/(kube|base))/' },
  },
  {
    name: 'pure-decisions',
    comment: 'Builders, decisions and consensus rules do no I/O.',
    from: { path: '^operator/src/(.*/build/|.*/decide\\.ts$|domain/consensus/)|^common/src/ethereum/', pathNot: TESTS },
    to: {
      dependencyTypesNot: ['type-only'],
      path: [
        '^(fs|http|https|tls|child_process|dns)(/|$)',
        '/kube/(client|transport)\\.ts$',
        '/runtime/(apply|informer|reflector|controller|status|events|lease|health)\\.ts$',
        '/gateway-client/client\\.ts$',
      ],
    },
  },
];

export const forbidden: IForbiddenRuleType[] = rules.map((rule) => ({ ...rule, severity: 'error' }));
