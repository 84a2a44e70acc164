# Your own statements about what the operator cannot check. They appear under your name in the checklist that auditors read.
# Write only what you have verified. If you cannot make a statement, delete its entry: its control then fails.
# Then copy documents and attestations into consortium in network.yaml.
consortium:
  documents:
    # The consortium's agreement. It must cover all six subjects.
    joining: &agreement
      url: $(fill-in)
      sha256: "$(fill-in)" # from sha256sum
      by: "$(fill-in)" # the person or body that is accountable
      date: "$(fill-in)" # YYYY-MM-DD
      expires: "$(fill-in)" # the last day of validity
    governance: *agreement
    intellectualProperty: *agreement
    liability: *agreement
    memberships: *agreement
    activities: *agreement
  # An entry covers all organizations, unless you add "subject: <organization>" (docs/checklist.md).
  attestations:
    # Do the databases and the bucket keep their data within the organizations' jurisdictions?
    - control: consortium.geography
      statement: "$(fill-in)"
      # The evidence for all statements, such as an audit report.
      <<: &evidence { url: $(fill-in), sha256: "$(fill-in)", by: "$(fill-in)", date: "$(fill-in)", expires: "$(fill-in)" }
    # Does each organization follow its privacy policy?
    - control: consortium.privacy
      statement: "$(fill-in)"
      <<: *evidence
    # Does Tessera's database run on other hosts than GoQuorum and Tessera?
    - control: host.isolation
      statement: "$(fill-in)"
      <<: *evidence
    # Support for GoQuorum has ended. Have you reviewed the known vulnerabilities of your release (docs/checklist.md)?
    - control: host.patched
      statement: "$(fill-in)"
      <<: *evidence
    # The same question, for the control of the client.
    - control: client.patched
      statement: "$(fill-in)"
      <<: *evidence
    # Does Prometheus evaluate the chart's alert rules?
    - control: logs.alerts
      statement: "$(fill-in)"
      <<: *evidence
    # Do the logs of every program, including Tessera, arrive at your central log store?
    - control: logs.centralized
      statement: "$(fill-in)"
      <<: *evidence
    # Do administrators of the HSM that seals Tessera's keys use multi-factor authentication, and only from allowed addresses?
    - control: tessera.allowlist-mfa
      statement: "$(fill-in)"
      <<: *evidence
    # Are the HSM's keys replicated or backed up, and are the signers' databases replicated?
    - control: hsm.redundancy
      statement: "$(fill-in)"
      <<: *evidence
