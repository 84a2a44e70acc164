import type { Command } from 'commander';
import { command, type Definition, type Runnable, toCommander } from './base/command-line.ts';

/** Only the command that runs is loaded, which keeps start-up, the main help and completion fast. */
export const commands: readonly { name: string; summary: string; load(): Promise<Runnable> }[] = (
  [
    [
      'status',
      'Show the status and problems of each network',
      async () => (await import('./status/command.ts')).status,
    ],
    ['doctor', 'Check that the cluster can run a network', async () => (await import('./doctor/command.ts')).doctor],
    ['validate', 'Check manifests without a cluster', async () => (await import('./validate/command.ts')).validate],
    ['plan', 'Show what applying manifests would do', async () => (await import('./plan/command.ts')).plan],
    [
      'checklist',
      'Show, sign or verify the security checklist',
      async () => (await import('./checklist/command.ts')).checklist,
    ],
    [
      'validators',
      'List declared, active and sealing validators',
      async () => (await import('./validators/command.ts')).validators,
    ],
    ['tenants', 'List tenants and their use of the host', async () => (await import('./tenants/command.ts')).tenants],
    ['proxy', 'Run a local JSON-RPC proxy for Ethereum tools', async () => (await import('./proxy/command.ts')).proxy],
    [
      'logs',
      'Print merged container logs, or verify exported logs',
      async () => (await import('./logs/command.ts')).logs,
    ],
    [
      'support-bundle',
      'Write resources, events, versions and logs to one archive',
      async () => (await import('./support-bundle/command.ts')).supportBundle,
    ],
    ['query', "Query an organization's ledger", async () => (await import('./query/command.ts')).query],
    ['rollout', 'Show, pause or resume a rollout', async () => (await import('./rollout/command.ts')).rolloutCommand],
    [
      'restart',
      'Restart a node when that is safe for the chain',
      async () => (await import('./restart/command.ts')).restart,
    ],
    [
      'signer',
      "Check a signer's HSM, and manage its users, sessions and PIN",
      async () => (await import('./signer/command.ts')).signer,
    ],
    [
      'balance',
      'Show balances and what is left of your limits',
      async () => (await import('./payments/balance.ts')).balance,
    ],
    ['pay', "Transfer tokens from a signer's account", async () => (await import('./payments/pay.ts')).pay],
    ['call', 'Call or create a contract', async () => (await import('./payments/call.ts')).call],
    ['payees', 'List or propose payees', async () => (await import('./payments/payees.ts')).payees],
    ['payments', 'List payments', async () => (await import('./payments/list.ts')).payments],
    [
      'statement',
      "Show an account's credits and debits, reconciled with the chain",
      async () => (await import('./statement/command.ts')).statement,
    ],
    [
      'acknowledge',
      'Record the reason for a debit that raised an alert',
      async () => (await import('./statement/acknowledge.ts')).acknowledge,
    ],
    [
      'events',
      'Print payment events, or deliver them as webhooks',
      async () => (await import('./events/command.ts')).events,
    ],
    [
      'approvals',
      'List, approve, reject or withdraw payments and calls that wait for approval',
      async () => (await import('./payments/approvals.ts')).approvals,
    ],
    [
      'settle',
      'Record an unconfirmed payment as paid or not paid',
      async () => (await import('./payments/settle.ts')).settle,
    ],
    [
      'replace',
      'Reprice or cancel a transaction that is not mined',
      async () => (await import('./payments/replace.ts')).replace,
    ],
    ['freeze', 'Stop all signing for an account', async () => (await import('./payments/freeze.ts')).freeze],
    ['unfreeze', 'Resume signing for a frozen account', async () => (await import('./payments/freeze.ts')).unfreeze],
    ['backup', 'Start a backup or list backups', async () => (await import('./backup/command.ts')).backup],
    ['restore', 'Verify, extract or restore a backup', async () => (await import('./restore/command.ts')).restore],
    ['rotate', 'Rotate an account key or a Tessera key', async () => (await import('./rotate/command.ts')).rotate],
    ['seal', 'Encrypt an existing Tessera key for the HSM', async () => (await import('./seal/command.ts')).seal],
    ['relay', 'Forward connections from a pod to a gateway', async () => (await import('./relay/command.ts')).relay],
    [
      'audit',
      "Export a signer's audit log, or verify an export",
      async () => (await import('./audit/command.ts')).audit,
    ],
    ['import', 'Plan the import of a running network', async () => (await import('./import/command.ts')).importCommand],
    [
      'export',
      'Export a network, or replay or verify an export',
      async () => (await import('./export/command.ts')).exportCommand,
    ],
    [
      'completion',
      'Print the shell completion script for kubectl',
      async () => (await import('./completion/command.ts')).completion,
    ],
  ] as const
).map(([name, summary, load]) => ({ name, summary, load }));

/** Commands that are not selected are not loaded, and have only a name and a summary. */
export async function rootCommand(selected: readonly (string | undefined)[]): Promise<Runnable> {
  const subcommands = commands.map(
    async ({ name, summary, load }): Promise<Definition> => ({
      ...(selected.includes(name) ? (await load()).definition : { name }),
      summary,
    }),
  );
  return command({
    name: '',
    usage: ['COMMAND [options]', 'COMMAND --help', '--version'],
    description: `Manage GoQuorum networks that run under quorum-operator. Commands use your kubeconfig and your RBAC permissions. Those that only call a gateway, such as pay, approvals and proxy, need neither with --url.

Exit codes: 0 on success, 1 if the command or its check fails, 2 if arguments are missing (the help is printed). plan, pay, call, approvals approve, statement and events have further exit codes.`,
    subcommands: await Promise.all(subcommands),
  });
}

/** The complete commander tree, for reading commands and flags. */
export async function program(): Promise<Command> {
  return toCommander((await rootCommand(commands.map(({ name }) => name))).definition);
}
