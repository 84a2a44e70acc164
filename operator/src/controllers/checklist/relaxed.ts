/**
 * What Production asks for and environment Development lets go, so that a network can be tried out on one machine, by one person. Things may be
 * left out there; what is there has to hold all the same. A row that fails for want of one of these is marked in the report of a Development.
 */
export const RELAXED = {
  declarations:
    'Documents, attestations, privacy policies, jurisdictions and promised service levels: what people have to say.',
  client: 'GoQuorum itself: a stand-in may take its place, which says by its version that it is one.',
  spread:
    'Validators, transaction managers and databases on machines and in zones of their own, and enough validators.',
  databases: 'Databases that are replicated.',
  signers: 'An HsmSigner for every organization, whose doors observe the ledger.',
  keys: 'Keys of transaction managers in an HSM or a vault.',
  digests: 'Images by digest.',
  resources: 'Resources that are kept free for each pod.',
  backups: 'Backups.',
  platform: 'What the platform runs: intrusion detection, collectors of logs, alert rules for Prometheus.',
} as const;

export type Requirement = keyof typeof RELAXED;
