# Runs deployment.yaml as Deployment webhooks-chat, which posts to a chat. It can run beside Deployment webhooks.
# The pod starts once ConfigMap bravo-ca and Secret chat exist. See docs/webhooks.md.
#
#   kubectl apply -k examples/webhooks
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [deployment.yaml]
nameSuffix: -chat
labels:
  - { pairs: { app: webhooks-chat }, includeSelectors: true }
patches:
  - target: { kind: Deployment }
    # For Microsoft Teams, write --teams-url-file. To leave out amounts and names, add this operation:
    #   - { op: add, path: /spec/template/spec/containers/0/args/-, value: --no-details }
    patch: |
      - { op: test, path: /spec/template/spec/containers/0/args/5, value: --webhook=$(WEBHOOK_URL) }
      - { op: replace, path: /spec/template/spec/containers/0/args/5, value: --slack-url-file=/run/quorum/url }
      - { op: replace, path: /spec/template/spec/containers/0/args/6, value: --page-url=$(PAGE_URL) }
      - op: replace
        path: /spec/template/spec/containers/0/env/0
        value: { name: PAGE_URL, valueFrom: { secretKeyRef: { name: chat, key: page } } }
      - { op: replace, path: /spec/template/spec/volumes/1/projected/sources/1/secret/name, value: chat }
