# Publishes the release of a tag. contributing/releases.md has the steps before it.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  DROVER_TAG: ${{ github.ref_name }}

jobs:
  ready:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: deploy/release --check

  gate:
    needs: ready
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The upgrades build the previous release.
          fetch-depth: 0
      - run: .ci/on-github .ci/soak-tools
      - run: .ci/on-github .ci/soak gate
      - if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-of-gate
          path: target/soak/*.log

  macos:
    needs: ready
    strategy:
      matrix:
        runner: [macos-15, macos-15-intel]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: cargo build --profile dist --locked --package workstation
      - run: target/dist/drover-workstation version
      - run: target/dist/drover-workstation job validate deploy/samples/web.nomad.hcl
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: ${{ matrix.runner }}
          path: target/dist/drover-workstation

  files:
    needs: macos
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: macos-*
          path: target/macs
      - run: .ci/on-github .ci/release-tools
      - name: Write the release
        env:
          DROVER_DOWNLOADS: ${{ github.server_url }}/${{ github.repository }}/releases/download
          SIGNING_KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
        run: |
          options=()
          for binary in target/macs/*/drover-workstation; do options+=(--macos "$binary"); done
          if [ -n "$SIGNING_KEY" ]; then
            printenv SIGNING_KEY >"$RUNNER_TEMP/key.pem"
            options+=(--key "$RUNNER_TEMP/key.pem")
          fi
          unset SIGNING_KEY
          .ci/on-github deploy/release --only-files "${options[@]}"
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: release
          path: target/releases/v*/*

  # These two jobs try the files that are about to be published. A stage that skips fails.
  try-files:
    needs: files
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: target/releases
      - run: .ci/on-github .ci/soak-tools
      - run: .ci/on-github env "DROVER_PACKAGES=$PWD/target/releases/$DROVER_TAG" .ci/soak publish
      - if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-of-files
          path: target/soak/*.log

  try-files-on-arm:
    needs: files
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: target/releases
      - run: sudo tests/release/files "target/releases/$DROVER_TAG"

  # Only this job may write, and it runs no code of the repository.
  publish:
    needs: [gate, try-files, try-files-on-arm]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          (cd "$DROVER_TAG" && sha256sum --quiet --strict --check SHA256SUMS)
          changelog=$GITHUB_SERVER_URL/$GH_REPO/blob/$DROVER_TAG/CHANGELOG.md
          if [[ $DROVER_TAG == *-* ]]; then is_early=true; else is_early=false; fi
          gh release create "$DROVER_TAG" --verify-tag --prerelease="$is_early" \
            --notes "Read [the changelog]($changelog) before you upgrade." "$DROVER_TAG"/*
