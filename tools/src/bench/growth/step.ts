/**
 * One request, as `<user> <method> <path> [<status>] [> <name>] [(<note>)]`, and its body. Any status below 300 is expected by
 * default. `{name.field}` in a later path or body stands for a field of the named response.
 */
export type Step = readonly [request: string, body?: object];

export interface Request {
  readonly user: string;
  readonly method: string;
  readonly path: string;
  readonly status: number | undefined;
  readonly name: string | undefined;
  readonly note: string | undefined;
}

export function parseStep([line]: Step): Request {
  const [, user, method, path, status, name, note] =
    /^(\w+) ([A-Z]+) (\S+)(?: (\d{3}))?(?: > (\w+))?(?: \((.+)\))?$/.exec(line) ?? [];
  if (path === undefined) throw new Error(`not a step: ${line}`);
  return { user: user!, method: method!, path, status: status === undefined ? undefined : Number(status), name, note };
}

export function fillIn(text: string, values: object): string {
  return text.replace(/\{([\w.]+)\}/g, (_, path: string) => {
    const value = path.split('.').reduce<unknown>((parent, key) => Reflect.get(Object(parent), key), values);
    if (value === undefined) throw new Error(`no value for {${path}}`);
    return String(value);
  });
}
