name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        job: [lint, end-to-end, server, rest]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests need root on Debian, and start containers. Their overlays can't lie on the overlay that Docker makes.
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
      volumes:
        - /tmp
        - /var/cache
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE" # the clone is not root's
      - uses: actions/setup-dotnet@a98b56852c35b8e3190ac28c8c2271da59106c68 # v6.0.0
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
      - run: .ci/run ${{ matrix.job }}
