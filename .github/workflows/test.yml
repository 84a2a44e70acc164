name: Test

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    name: ${{ matrix.command }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        command: [npm test, npm run test:full -- --rest]
    steps:
      - uses: actions/checkout@v5.0.0
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      # Root installs packages and runs the local cluster.
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" ${{ matrix.command }}
