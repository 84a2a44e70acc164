export interface Head {
  number: number;
  /** Block timestamp, as Unix time in seconds. */
  time: number;
}

export interface NodeView {
  name: string;
  own: boolean;
  /** Whether the node responded when last contacted. */
  up: boolean;
  /** Undefined until the node has reported a block. */
  head: Head | undefined;
  /** Name of the node's TesseraNode. Ignored for the local node. */
  tessera?: string | undefined;
}

/** Tolerated lag in blocks, because the nodes are not polled at the same instant. */
const BEHIND_BLOCKS = 5;
/** Tolerated difference between two nodes' head timestamps. With long pauses, a few blocks span much time. */
const BEHIND_SECONDS = 30;

export function isBehind(head: Head, best: Head): boolean {
  if (head.number >= best.number) return false;
  return best.number - head.number > BEHIND_BLOCKS || best.time - head.time > BEHIND_SECONDS;
}

export function bestHead(nodes: readonly NodeView[]): Head | undefined {
  let best: Head | undefined;
  for (const { up, head } of nodes) {
    if (up && head !== undefined && (best === undefined || head.number > best.number)) best = head;
  }
  return best;
}

/**
 * Sorts nodes by preference:
 * 1. the local node, if it is up and not behind;
 * 2. other current nodes, highest first;
 * 3. nodes that are behind;
 * 4. nodes that are down, since they may have recovered.
 *
 * Within a rank, nodes with Tessera come first: the rest, mostly validators, report private contracts as empty.
 * @param localTessera nodes with another Tessera are excluded, because they would expose its private contracts
 */
export function inOrder<Node extends NodeView>(nodes: readonly Node[], localTessera?: string): Node[] {
  const best = bestHead(nodes);
  const rank = ({ own, up, head }: Node): number => {
    if (!up) return 3;
    if (head === undefined) return own ? 0 : 2;
    if (best !== undefined && isBehind(head, best)) return 2;
    return own ? 0 : 1;
  };
  const lacksPrivateState = ({ own, tessera }: Node) => (own || tessera !== undefined ? 0 : 1);
  const usesOtherTessera = ({ own, tessera }: Node) =>
    !own && localTessera !== undefined && (tessera ?? localTessera) !== localTessera;
  return nodes
    .filter((node) => !usesOtherTessera(node))
    .sort(
      (a, b) =>
        rank(a) - rank(b) ||
        lacksPrivateState(a) - lacksPrivateState(b) ||
        (b.head?.number ?? 0) - (a.head?.number ?? 0),
    );
}
