/** Serializes a large value piece by piece. `JSON.stringify` would hold it twice in the heap, and twice again if one character is not Latin-1. */

/** Deep enough to split a batch at each log of a receipt and each step of a trace. */
const DEPTH = 4;

const PART_CHARACTERS = 256 * 1024;

/**
 * @param edit applied to each part's text, which never ends inside a string
 * @returns the bytes of `JSON.stringify(value)`
 */
export function jsonParts(value: unknown, edit: (text: string) => string): Buffer[] {
  const parts: Buffer[] = [];
  let pending = '';
  const flush = () => {
    if (pending !== '') parts.push(Buffer.from(edit(pending)));
    pending = '';
  };
  const write = (text: string) => {
    if (pending.length + text.length > PART_CHARACTERS) flush();
    pending += text;
  };
  walk(value, DEPTH, write);
  flush();
  return parts;
}

function walk(value: unknown, depth: number, write: (text: string) => void): void {
  if (depth === 0 || typeof value !== 'object' || value === null || 'toJSON' in value) {
    write(JSON.stringify(value) ?? 'null');
  } else if (Array.isArray(value)) {
    write('[');
    for (const [at, item] of value.entries()) {
      if (at > 0) write(',');
      walk(item, depth - 1, write);
    }
    write(']');
  } else {
    write('{');
    const members = Object.entries(value).filter(([, member]) => member !== undefined);
    for (const [at, [key, member]] of members.entries()) {
      write(`${at > 0 ? ',' : ''}${JSON.stringify(key)}:`);
      walk(member, depth - 1, write);
    }
    write('}');
  }
}
