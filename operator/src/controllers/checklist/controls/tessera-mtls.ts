import { ports } from '@quorum-operator/common/base/names.ts';
import type { Evidence } from '@quorum-operator/common/contracts/evidence.ts';
import { type Control, fail, listed, MAX_AGE, pass, pending, read, unknown, type Verdict } from '../control.ts';
import type { Observations, TesseraObservation, TesseraPodObservation } from '../observations.ts';
import { unknownIfSilent } from '../silence.ts';
import { attestation, observedAndAttested } from './attestations.ts';
import { databaseRefuses } from './database-access.ts';
import { scrapeOf } from './ledger.ts';
import { listenersVerdict } from './listeners.ts';
import { tesseraOf } from './lookups.ts';
import { CHECK_POD_REMEDY, verdictOfAll } from './processes.ts';
import { undeclaredSockets } from './tessera-segment.ts';

export const tesseraMtls: Control = {
  id: 'tessera.mtls',
  sentence: 'Tessera uses mutual TLS with every dependency.',
  enforcedBy:
    "Each Tessera port uses TLS mode STRICT and trusts only the consortium's CAs. The database connection uses verify-full and a client certificate. A vault that gets no client certificate needs an attestation.",
  notObserved:
    'Database logins as another user or from another address. Whether the vault requires its client certificate. Who else can get a certificate from a trusted CA. Tessera nodes outside this cluster.',
  maxAgeSeconds: MAX_AGE.observation,
  verify: { TesseraNode: verify },
};

function verify(tessera: TesseraObservation, observed: Observations): Verdict {
  const pods = verdictOfAll(tessera.pods, (pod) => mutual(pod, tessera, observed.now));
  if (pods.verdict !== 'Pass') return pods;
  const admitted = nodesAdmitted(tessera, observed);
  if (admitted !== undefined && admitted.verdict !== 'Pass') return admitted;
  const times = [pods, admitted].flatMap((one) => one?.observedAt ?? []);
  const verdict = pass(pods.reason, `${admitted?.evidence ?? 'no node uses it'}; ${pods.evidence}`, ...times);
  const vault = vaultWithoutCertificate(tessera, observed);
  return vault === undefined ? verdict : observedAndAttested(verdict, vault);
}

/** Tessera can present a client certificate only to HashiCorp Vault, so other measures can be attested instead. */
function vaultWithoutCertificate(
  { declared, organization }: TesseraObservation,
  observed: Observations,
): Verdict | undefined {
  const keys = declared.spec.keys.filter(({ vault }) => vault && !vault.hashicorp?.keyStoreRef).map(({ name }) => name);
  if (keys.length === 0) return undefined;
  const claim = `that the vault of key ${listed(keys)}, which gets no client certificate, admits only Tessera`;
  const verdict = attestation(observed, tesseraMtls.id, organization, claim);
  const remedy = verdict.remedy && {
    remedy: `${verdict.remedy} Or, for HashiCorp Vault, set keyStoreRef and trustStoreRef.`,
  };
  return { ...verdict, ...remedy };
}

function mutual(pod: TesseraPodObservation, tessera: TesseraObservation, now: Date): Verdict {
  const evidence = read(pod.evidence, 'the TLS handshakes', CHECK_POD_REMEDY);
  if (!evidence.known) return evidence.verdict;
  if (isDown(pod)) return unknown('Tessera does not respond', CHECK_POD_REMEDY, '', evidence.at);
  const { listeners } = evidence.value;
  const verdict = listenersVerdict(listeners, ['P2P', 'Q2T', 'ops'], now, evidence.at);
  if (verdict.verdict !== 'Pass') return verdict;
  const thirdParty = verifyThirdPartySocket(evidence.value, evidence.at);
  if (thirdParty.verdict !== 'Pass') return thirdParty;
  const database = databaseRefuses(tessera, evidence.value, { withoutCertificate: true }, { now, at: evidence.at });
  if (database.verdict !== 'Pass') return database;
  return pass(
    'every port requires a certificate of the consortium',
    `${verdict.evidence}; ${thirdParty.evidence}; ${database.evidence}`,
    evidence.at,
  );
}

/** A Tessera that fails its health check is also reported as unreachable, but its ports can still be tested. */
function isDown({ evidence, status }: TesseraPodObservation): boolean {
  if (status === undefined || 'error' in status || status.value.reachable !== false) return false;
  if (evidence === undefined || 'error' in evidence) return false;
  const { missing, listening } = evidence.value;
  return missing.includes('tessera') || listening?.every(({ port }) => port === ports.ops) === true;
}

/** The ThirdParty API has no authentication, so only the sidecar may reach it, through an in-memory Unix socket. */
function verifyThirdPartySocket({ unixSockets, listening }: Evidence, at: Date): Verdict {
  const socket = unixSockets?.find(({ name }) => name === 'ThirdParty');
  if (socket === undefined || listening === undefined)
    return fail('the sidecar does not report the socket of the ThirdParty API', CHECK_POD_REMEDY, '', at);
  const sockets = listed(listening.map(({ address, port }) => `${address}:${port}`));
  const remedy = 'Delete the pod. It is recreated from the spec.';
  if (undeclaredSockets(listening).length > 0)
    return fail('an undeclared port is open and was not tested for TLS', remedy, sockets, at);
  if (!socket.answers) return fail(`the ThirdParty API does not answer at ${socket.path}`, remedy, sockets, at);
  return pass(
    'the ThirdParty API has no TCP port',
    `the ThirdParty API listens only on Unix socket ${socket.path}`,
    at,
  );
}

const TESSERA_UP = 'quorum_node_tessera_up';

/** Q2T trusts only the CA of the organization's nodes, so only a node can prove that it accepts clients. */
function nodesAdmitted(tessera: TesseraObservation, observed: Observations): Verdict | undefined {
  const users = observed.nodes.filter((node) => tesseraOf(observed, node) === tessera);
  if (users.length === 0) return undefined;
  const remedy =
    'Check the log of the gateways for tessera_down, and that the certificates of Q2T and the nodes are valid.';
  const reports = users.flatMap(scrapeOf).flatMap(({ node, metrics, at }) => {
    const up = metrics.get(TESSERA_UP);
    return up === undefined ? [] : [{ name: node.name, up, at }];
  });
  const names = listed(users.map(({ name }) => name));
  if (reports.length === 0)
    return unknownIfSilent(
      users,
      pending('no node that uses it has reported yet whether it can connect', remedy, names),
    );
  const times = reports.map(({ at }) => at);
  const admitted = reports.filter(({ up }) => up === 1);
  if (admitted.length === 0)
    return unknownIfSilent(users, fail('no node that uses it can connect to the Q2T port', remedy, names, ...times));
  return pass('a node can connect', `the Q2T port accepts ${listed(admitted.map(({ name }) => name))}`, ...times);
}
