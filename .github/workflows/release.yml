name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+*']

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  publish:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: write # creates the GitHub release
      packages: write # pushes the images and the chart
    steps:
      - uses: actions/checkout@v5.0.0
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: docker/setup-qemu-action@v4.4.0
      - uses: docker/login-action@v4.6.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - run: npm run release -- --registry "ghcr.io/${GITHUB_REPOSITORY,,}" --version "${GITHUB_REF_NAME#v}" --platform linux/amd64,linux/arm64
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes dist/release/*
        env:
          GH_TOKEN: ${{ github.token }}
