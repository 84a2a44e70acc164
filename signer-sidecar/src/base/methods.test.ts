import { describe, expect, test } from 'vitest';
import { methodKind, methodLabel } from './methods.ts';

describe('methods', () => {
  test.each([
    'admin_addPeer',
    'admin_nodeInfo',
    'debug_traceCall',
    'debug_traceBlockByNumber',
    'debug_setHead',
    'debug_TraceTransaction',
    'priv_findPrivacyGroup',
    'miner_start',
    'personal_unlockAccount',
    'personal_sendTransaction',
    'personal_importRawKey',
    'istanbul_propose',
    'istanbul_discard',
    'eth_fillTransaction',
    'eth_resend',
    'eth_signTypedData',
    'eth_sendTransactionAsync',
    'personal_signTransaction',
    'eth_distributePrivateTransaction',
    'eth_getWork',
    'quorumPermission_addOrg',
    'quorumExtension_extendContract',
    'clique_propose',
    'raft_addPeer',
    'unknown_method',
    'eth_call ',
    'ETH_CALL',
    'eth_CALL',
    'toString',
    '__proto___x',
    'constructor_name',
    '',
  ])('%s is never passed to geth', (method) => {
    expect(methodKind(method).kind).toBe('refused');
    expect(methodLabel(method)).toBe('other');
  });

  test.each(['eth_accounts', 'eth_sendTransaction', 'eth_signTransaction', 'eth_sign', 'personal_sign'])(
    '%s is handled by the gateway',
    (method) => {
      expect(methodKind(method).kind).toBe('local');
    },
  );

  test.each(['eth_call', 'net_version', 'web3_clientVersion', 'istanbul_getValidators', 'eth_sendRawTransaction'])(
    '%s is passed to geth',
    (method) => {
      expect(methodKind(method).kind).toBe('passed');
    },
  );

  test.each([
    ['personal_unlockAccount', 'eth_accounts'],
    ['personal_listAccounts', 'eth_accounts'],
    ['personal_newAccount', 'HsmSigner'],
    ['personal_ecRecover', 'verifyMessage'],
    ['personal_signTransaction', 'eth_signTransaction'],
    ['personal_signAndSendTransaction', 'eth_sendTransaction'],
    ['eth_signTypedData', 'eth_signTypedData_v4'],
    ['eth_pendingTransactions', 'txpool_content'],
    ['quorumExtension_extendContract', 'privateFor'],
    ['quorumExtension_activeExtensionContracts', 'privateFor'],
    ['quorumPermission_addOrg', 'PermissionsInterface'],
    ['istanbul_propose', 'docs/validators.md'],
    ['raft_cluster', 'istanbul_getValidators'],
    ['clique_getSigners', 'istanbul_getValidators'],
    ['qbft_getValidatorsByBlockNumber', 'istanbul_getValidators'],
    ['admin_peers', 'net_peerCount'],
    ['admin_exportChain', 'kubectl quorum export'],
    ['admin_addPeer', 'QuorumNode'],
    ['miner_setGasPrice', 'spec.geth'],
    ['eth_nothing', 'docs/reference/methods.md'],
  ])('the refusal of %s points to %s', (method, remedy) => {
    expect(methodKind(method)).toMatchObject({
      error: { code: -32601, data: { reason: 'method_not_exposed', method, action: expect.stringContaining(remedy) } },
    });
  });
});
