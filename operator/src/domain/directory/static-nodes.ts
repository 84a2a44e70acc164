import { allNodes, type MemberDirectory } from './directory.ts';

/**
 * Renders `static-nodes.json`, the enode URLs that a node dials and redials. geth reads it only at startup, so later
 * nodes must dial in or be added through the gateway.
 */
export function staticNodes(directory: MemberDirectory, self: { readonly publicKey: string }): string {
  const others = allNodes(directory).filter((node) => node.publicKey !== self.publicKey);
  return lines(others.map((node) => node.enode));
}

/**
 * Renders `permissioned-nodes.json`, the peers that may connect. geth reads it at every handshake and compares only
 * node IDs. It needs a parsable address and denies unresolvable host names, so each entry has a dummy address.
 * Including the node itself is harmless and keeps the file identical on all nodes.
 */
export function permissionedNodes(directory: MemberDirectory): string {
  const known = permitted.get(directory);
  if (known !== undefined) return known;
  const text = lines(allNodes(directory).map((node) => `enode://${node.publicKey}@0.0.0.0:1?discport=0`));
  permitted.set(directory, text);
  return text;
}

/** Cache for `permissionedNodes`. Directories are immutable and shared by all nodes of a network. */
const permitted = new WeakMap<MemberDirectory, string>();

/** Sorted and deduplicated, so that the text changes only with the members. */
function lines(urls: readonly string[]): string {
  const unique = [...new Set(urls)].sort();
  return unique.length === 0 ? '[]\n' : `[\n${unique.map((url) => `  ${JSON.stringify(url)}`).join(',\n')}\n]\n`;
}
