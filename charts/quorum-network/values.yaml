# README.md explains every value.

# Name of the Consortium, and the prefix of its namespaces. Required, so that it does not follow the name of the release.
name: ""

# Fields of the Consortium's spec. The chart derives validators and organizations.
consortium:
  environment: Production

# Settings of every organization in this cluster.
defaults: {}

# Organizations by name. Their settings are merged over the defaults.
organizations: {}

# The part of the network that this release owns.
render:
  # The Consortium and the Namespaces.
  consortium: true
  # A list of organizations whose resources are rendered, or "all".
  organizations: all
