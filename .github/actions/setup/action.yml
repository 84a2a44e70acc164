name: Set up
description: Installs Node.js, Go, Java and micromamba. The npm scripts install everything else.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v5.0.0
      with:
        node-version: 24
        package-manager-cache: false
    - uses: actions/setup-go@v6.5.0
      with:
        go-version: stable
        cache: false
    - uses: actions/setup-java@v5.0.0
      with:
        distribution: temurin
        java-version: 21
    - uses: mamba-org/setup-micromamba@v3.2.1
      with:
        init-shell: none
