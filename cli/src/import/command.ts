import { oneOf } from '../options.ts';
import { warning } from './finding.ts';
import { observe } from './observe.ts';
import { parseOptions, planOptions, rpcEndpoints } from './options.ts';
import { planImport } from './plan.ts';
import { renderReport, reportOf } from './report.ts';
import { writeManifests } from './write-manifests.ts';

const usage = `kubectl quorum import plan --rpc URL [--rpc URL ...] --out DIRECTORY [options]

Checks whether a running GoQuorum network can move to the operator, writes the manifests, and lists the steps. It only reads from the
nodes and needs no cluster. Exit code 0: the network can move. 1: the move is blocked, or the check failed. Guide: docs/import.md.

The running network
  --rpc URL                  HTTP(S) JSON-RPC of a node; repeat it for each of your nodes. APIs: eth (required), net, web3, admin, istanbul
  --genesis FILE             its genesis.json; default: rebuilt from the admin and debug APIs
  --command-line FILE        how the first --rpc node is started: /proc/PID/cmdline, a shell script or a list of arguments.
                             Use a validator. Its settings apply to all moved nodes
  --static-nodes FILE        static-nodes.json or permissioned-nodes.json, for peers that RPC does not show; repeatable
  --token-file FILE          bearer token for every --rpc URL
  --header-file FILE         HTTP headers for every --rpc URL, one "Name: value" per line
  --ca-file FILE             CA certificate of https URLs, PEM

The manifests
  --out DIRECTORY            where to write them; only unedited files of an earlier run are replaced
  --name CONSORTIUM          default: imported
  --organization NAME        your organization; default: main. The namespace is CONSORTIUM-NAME
  --environment ENVIRONMENT  Development or Production; default: Production with --image, otherwise Development
  --image IMAGE              GoQuorum image; Production requires a digest
  --data-path PATH           geth's data directory inside each volume; default: the root

Nodes (repeatable; ADDRESS is the address of the node key, as istanbul_nodeAddress returns it)
  --move ADDRESS             move only these nodes; default: all validators and all --rpc nodes
  --stay ADDRESS[=ORG]       leave this node with another member; default organization: other-members
  --node-name ADDRESS=NAME   name of its QuorumNode; default: the role and the start of the address
  --tessera ADDRESS=NAME     TesseraNode that replaces this member's Tessera; "none" moves the node without Tessera

How the cluster reaches the old nodes
  --peer ADDRESS=HOST:PORT   P2P address of a node; an enode URL also works; repeatable
  --peer-host HOST           replaces 127.0.0.1 and 0.0.0.0 in enodes
  --cidr RANGE               address range of the old nodes, in addition to the addresses found; repeatable

  -o, --output FORMAT        text (default) or json

Permissions: none.`;

const DEVELOPMENT = warning(
  'environment',
  'The manifests use environment Development, which cannot be changed later. For Production, give --image NAME@sha256:DIGEST.',
);

/** `kubectl quorum import`. @returns the exit code */
export async function importCommand(args: string[]): Promise<number> {
  const { values, positionals } = parseOptions(args);
  if (values.help || positionals.length === 0) {
    console.log(usage);
    return values.help ? 0 : 2;
  }
  if (positionals.join(' ') !== 'plan' || values.rpc.length === 0 || !values.out)
    throw new Error('write kubectl quorum import plan --rpc URL --out DIRECTORY');
  const output = oneOf('output', values.output, ['text', 'json']);
  const options = await planOptions(values);
  const endpoints = await rpcEndpoints(values);
  const now = Date.now() / 1000;
  const nodes = await Promise.all(endpoints.map((endpoint) => observe(endpoint, !options.genesis)));
  const plan = planImport(nodes, options, now);
  if (plan.files.length > 0) await writeManifests(values.out, plan.files);
  const implicit = plan.files.length > 0 && !values.environment && !values.image;
  const report = reportOf(
    { ...plan, findings: [...(implicit ? [DEVELOPMENT] : []), ...plan.findings] },
    options,
    values.out,
  );
  process.stdout.write(output === 'json' ? `${JSON.stringify(report, null, 2)}\n` : renderReport(report));
  return report.canMove ? 0 : 1;
}
