/** The state that all tabs share, so that one sign-out covers the whole browser (ADR 0070). None of it is secret. */
import type { Api } from './client.ts';
import { problemOf } from './errors.ts';
import type { IdentityProvider } from './oidc.ts';
import { browserStore, type TabStore } from './tab-store.ts';

/** The ID of the latest sign-out. A tab is signed out if it has changed since the tab's sign-in. */
export const lastSignOut: TabStore<string> = browserStore('sign-out');

/** The state of the provider's session, from a sign-out until the next sign-in. */
export const providerSession: TabStore<'ended' | 'unconfirmed' | 'unsupported'> = browserStore('provider-session');

interface OpenSession {
  readonly id: string;
  readonly user: string | undefined;
  readonly expiresAt: string;
}

const sessions = browserStore<OpenSession[]>('sessions');

/** Returns this browser's signing sessions, also those of tabs that were closed. */
export const openSessions = (): OpenSession[] =>
  (sessions.read() ?? []).filter(({ expiresAt }) => Date.parse(expiresAt) > Date.now());

export const rememberSession = (session: OpenSession): void => sessions.write([...openSessions(), session]);

/** Revokes the user's sessions of this browser. Those that the gateway does not confirm stay listed. */
export function endSessions(api: Api, user: string | undefined): Promise<void> {
  return navigator.locks.request('sessions', async () => {
    for (const { id } of openSessions().filter((session) => session.user === user)) {
      await api.call('delete', '/v1/sessions/{id}', { params: { id } }).catch((error: unknown) => {
        if (!['session_invalid', 'user_disabled', 'user_deleted'].includes(problemOf(error)?.reason ?? '')) throw error;
      });
      sessions.write(openSessions().filter((session) => session.id !== id));
    }
  });
}

/** Leaves the page for the provider's sign-out. */
export async function endProviderSession(provider: IdentityProvider): Promise<void> {
  const logout = await provider.logout(lastSignOut.read()!);
  if (!logout?.confirms) providerSession.write(logout ? 'ended' : 'unsupported');
  if (logout) location.replace(logout.url);
  else location.reload();
}
