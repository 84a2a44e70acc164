import { CLIENT_NAMESPACE, CONSORTIUM, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';

export const DEPLOYMENT_SIGNER = 'alpha-desk';

export const deploymentSigner = {
  apiVersion: 'quorum-operator.io/v1alpha1',
  kind: 'HsmSigner',
  metadata: { name: DEPLOYMENT_SIGNER, namespace: organizationNamespace('alpha') },
  spec: {
    consortiumRef: { name: CONSORTIUM },
    organization: 'alpha',
    environment: 'Development',
    placement: 'Deployment',
    rpc: { clients: [{ namespace: CLIENT_NAMESPACE }] },
    issuers: [{ issuer: 'https://login.alpha.example', jwksConfigMapRef: { name: 'users-jwks', key: 'jwks.json' } }],
    database: { provision: { storage: { size: '1Gi' } } },
    keys: [{ name: 'default' }],
    policies: [{ name: 'desk', accounts: ['default'], everyone: true }],
    deletionPolicy: 'Delete',
  },
};
