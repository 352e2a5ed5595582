# What the repository's owner sets once is in docs/development/releasing.md.
name: Release

on:
  push:
    tags: ['v*']

permissions: {}

jobs:
  # Has the keys, and can't write to the repository.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    environment: release
    permissions:
      contents: read
    # What is built on Debian 12 runs on 12 and 13. mmdebstrap mounts file systems.
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE" # the clone is not root's
      - uses: actions/setup-dotnet@a98b56852c35b8e3190ac28c8c2271da59106c68 # v6.0.0
        with:
          dotnet-version: 11.0.x
      - name: Write the keys into files
        env:
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
          SCRIPTS_KEY: ${{ secrets.SCRIPTS_KEY }}
        run: |
          mkdir -m 700 /run/keys
          echo "$RELEASE_KEY" >/run/keys/release.key
          echo "$SCRIPTS_KEY" >/run/keys/scripts.key
        shell: bash
      - run: >-
          ./nanny release "$GITHUB_REF_NAME" --keys /run/keys --repository artifacts/download
          --address "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/latest/download"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: artifacts/download
          if-no-files-found: error
          retention-days: 7

  # Can write to the repository, and has neither the keys nor any code of the project.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" ./* --verify-tag --title "$GITHUB_REF_NAME" --notes-file NOTES.md
