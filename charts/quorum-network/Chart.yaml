apiVersion: v2
name: quorum-network
description: A GoQuorum consortium network for quorum-operator, from a list of organizations
type: application
# `npm run generate` copies both versions from package.json.
version: 0.8.0
appVersion: 0.8.0
annotations:
  artifacthub.io/category: security
  artifacthub.io/license: Apache-2.0
