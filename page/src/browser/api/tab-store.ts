export interface TabStore<T> {
  read(): T | undefined;
  write(value: T): void;
  clear(): void;
}

function storeIn<T>(storage: () => Storage, name: string[]): TabStore<T> {
  const key = JSON.stringify(name);
  return {
    read: () => JSON.parse(storage().getItem(key) ?? 'null') ?? undefined,
    write: (value) => storage().setItem(key, JSON.stringify(value)),
    clear: () => storage().removeItem(key),
  };
}

/** A value that survives a reload of this tab. Never use it for a token, password or session secret. */
export const tabStore = <T>(...name: string[]): TabStore<T> => storeIn(() => sessionStorage, name);

/** Like `tabStore`, for all tabs. It also survives a restart of the browser. */
export const browserStore = <T>(...name: string[]): TabStore<T> => storeIn(() => localStorage, name);
