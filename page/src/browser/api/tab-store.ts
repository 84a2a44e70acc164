export interface TabStore<T> {
  read(): T | undefined;
  write(value: T): void;
  clear(): void;
}

/** A value that survives a reload of this tab. Never use it for a token, password or session. */
export function tabStore<T>(...name: string[]): TabStore<T> {
  const key = JSON.stringify(name);
  return {
    read: () => JSON.parse(sessionStorage.getItem(key) ?? 'null') ?? undefined,
    write: (value) => sessionStorage.setItem(key, JSON.stringify(value)),
    clear: () => sessionStorage.removeItem(key),
  };
}
