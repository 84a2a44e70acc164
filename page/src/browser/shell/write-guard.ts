import { useLayoutEffect, useState } from 'preact/hooks';
import type { Api } from '../api/client.ts';
import { useWindowEvent } from '../ui/hooks.ts';
import { useHeldView } from '../ui/navigation.ts';

/** Keeps the user at the current view while a write is under way, because only that view shows its outcome. */
export function useWriteGuard(api: Api): void {
  const [writes, setWrites] = useState(0);
  useLayoutEffect(() => {
    api.onWrite = (change) => setWrites((count) => count + change);
  }, [api]);
  useHeldView(writes > 0);
  useWindowEvent('beforeunload', (event) => writes > 0 && event.preventDefault());
}
