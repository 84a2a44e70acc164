name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # GoQuorum, Tessera and H2 come from the official images. A job may run for only six hours, and the scenarios need nearly that in all.
  release-tier:
    name: test:release ${{ matrix.parts }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        parts:
          - check unit integration api
          - e2e --shard 1/4
          - e2e --shard 2/4
          - e2e --shard 3/4
          - e2e --shard 4/4
          - production
    steps:
      - uses: actions/checkout@v5.0.0
        with:
          persist-credentials: false
          # The upgrade scenario builds a released commit.
          fetch-depth: 0
      - uses: ./.github/actions/setup
      # Without this image the tests would pass with the stand-in for Tessera.
      - run: docker pull quorumengineering/tessera:24.4.2
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" HEALTHY_SECONDS=1800 npm run test:release -- ${{ matrix.parts }} --skips

  demo:
    name: Demo on kind, without root
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5.0.0
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: npm run demo -- --no-stand-ins
      - run: npm run demo -- --down
