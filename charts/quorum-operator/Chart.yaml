apiVersion: v2
name: quorum-operator
description: Kubernetes operator for GoQuorum consortium networks, with a signing sidecar whose keys stay in an HSM
type: application
# `npm run generate` copies both versions from package.json.
version: 0.8.0
appVersion: 0.8.0
kubeVersion: '>=1.32.0-0'
annotations:
  artifacthub.io/category: security
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: 'true'
  artifacthub.io/operatorCapabilities: Basic Install
