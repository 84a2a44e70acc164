/** What `kubectl quorum` can do. A command is loaded when it is called: help and completion load none. */
export interface Command {
  readonly name: string;
  /** One line of help. */
  readonly summary: string;
  /** Words that may follow, for help and completion. */
  readonly actions?: readonly string[];
  /** @returns the function that gets the arguments after the name and gives the exit code */
  load(): Promise<(args: string[]) => Promise<number>>;
}

export const commands: readonly Command[] = [
  {
    name: 'status',
    summary: 'the networks of this cluster at a glance, and what is wrong and why',
    load: async () => (await import('./status-command.ts')).status,
  },
  {
    name: 'checklist',
    summary:
      'the security checklist with evidence: table, JSON, Markdown, or a page to file; verify FILE: by the file alone',
    actions: ['verify'],
    load: async () => (await import('./checklist.ts')).checklist,
  },
  {
    name: 'validators',
    summary: 'who is declared, who is in the set of the chain, and who seals',
    load: async () => (await import('./validators.ts')).validators,
  },
  {
    name: 'logs',
    summary:
      'what the containers of a node, an organization or a network say, in one stream; verify PATH…: exported logs',
    actions: ['verify'],
    load: async () => (await import('./logs.ts')).logs,
  },
  {
    name: 'query',
    summary: "what the ledger's log can answer",
    actions: ['accounts', 'nodes', 'rates', 'contracts', 'connections', 'consensus', 'rescan'],
    load: async () => (await import('./query.ts')).query,
  },
  {
    name: 'rollout',
    summary: 'restarts of nodes for a change',
    actions: ['status', 'pause', 'resume'],
    load: async () => (await import('./rollout.ts')).rolloutCommand,
  },
  {
    name: 'signer',
    summary: "users of a signer, their sessions, the account token's PIN",
    actions: [
      'init',
      'invite',
      'enrol',
      'session',
      'sessions',
      'password',
      'pin',
      'users',
      'disable',
      'enable',
      'delete',
    ],
    load: async () => (await import('./signer.ts')).signer,
  },
  {
    name: 'backup',
    summary: 'NAME: a backup now, besides the schedule; list: what was backed up, and whether a restore has proved it',
    actions: ['create', 'list'],
    load: async () => (await import('./backup.ts')).backup,
  },
  {
    name: 'restore',
    summary: 'reads a backup with your identity, checks it, and gives back what is in it; overwrites nothing',
    load: async () => (await import('./restore.ts')).restore,
  },
  {
    name: 'rotate',
    summary: 'keys replaced step by step: what to declare next, and whether it has been reached',
    actions: ['account', 'tessera-key'],
    load: async () => (await import('./rotate.ts')).rotate,
  },
  {
    name: 'seal',
    summary: "encrypts an existing Tessera key on this computer for the organization's HSM",
    actions: ['tessera-key'],
    load: async () => (await import('./seal.ts')).seal,
  },
  {
    name: 'relay',
    summary: 'passes connections on to a door, from a pod that may reach it',
    load: async () => (await import('./relay.ts')).relay,
  },
  {
    name: 'audit',
    summary: "verify FILE: an export of a signer's audit log, by the file alone",
    actions: ['verify'],
    load: async () => (await import('./audit-command.ts')).audit,
  },
  {
    name: 'import',
    summary: 'plan: checks whether a running GoQuorum network can move to the operator, and writes the manifests',
    actions: ['plan'],
    load: async () => (await import('./import/command.ts')).importCommand,
  },
  {
    name: 'export',
    summary:
      'the way out: chain, accounts, validators, genesis in documented forms; replay, verify DIRECTORY: by the files alone',
    actions: ['replay', 'verify'],
    load: async () => (await import('./export.ts')).exportCommand,
  },
  {
    name: 'completion',
    summary: 'the script by which kubectl completes these commands',
    load: async () => (await import('./completion.ts')).completion,
  },
];
