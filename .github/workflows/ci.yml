# Tests every change, and publishes a release for a tag. The logic is in scripts: see docs/development/releasing.md.
name: CI

"on":
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  workflow_dispatch:  # Rehearses a release, and publishes nothing.

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  suites:
    uses: ./.github/workflows/suites.yml
    with:
      tier: --full

  arm64:
    runs-on: ubuntu-24.04-arm
    container:
      image: gcc:16
      options: --init
    timeout-minutes: 180
    steps:
      - name: Install what the checkout needs
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends bzip2 ca-certificates curl git make zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
        with:
          cache: unit
      - run: make test-unit

  release:
    if: github.ref_type == 'tag' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    container:
      image: gcc:16
      options: --init --privileged  # The release is tested in bare file systems.
    timeout-minutes: 300
    steps:
      - name: Install what the checkout needs
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends bzip2 ca-certificates curl git make
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: tools/publish --check "$GITHUB_REF_NAME"
        if: github.ref_type == 'tag'
      - name: Build the release, without a cache
        run: make artifacts IMAGE_REPOSITORY="ghcr.io/$GITHUB_REPOSITORY"
      - name: Test the binaries that it ships
        run: make test-artifacts
      - run: tools/publish --rehearse
      - uses: actions/upload-artifact@v4
        with:
          name: release-${{ matrix.architecture }}
          path: build/artifacts
          if-no-files-found: error

  # A job of its own, so that the build and the tests never have a token that can write.
  # Only a release that has passed its tests is uploaded. That of amd64 is required, and that of arm64 is optional.
  publish:
    if: ${{ !cancelled() && github.event_name == 'push' && github.ref_type == 'tag' && needs.suites.result == 'success' }}
    needs: [suites, arm64, release]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          name: release-amd64
          path: build/release-amd64
      - uses: actions/download-artifact@v4
        if: needs.arm64.result == 'success' && needs.release.result == 'success'
        with:
          name: release-arm64
          path: build/release-arm64
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: tools/publish "$GITHUB_REF_NAME" "$GITHUB_REPOSITORY" build/release-*

  # The manual of the latest release, on GitHub Pages. It is built apart, so that its packages cannot deploy.
  build-site:
    if: github.ref_type == 'tag' && !contains(github.ref_name, '-')
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - uses: actions/configure-pages@v5
        id: pages
      - run: make docs
        env:
          SITE_URL: ${{ steps.pages.outputs.base_url }}
      - uses: actions/upload-pages-artifact@v3
        with:
          path: build/site

  publish-site:
    if: ${{ !cancelled() && needs.publish.result == 'success' && needs.build-site.result == 'success' }}
    needs: [publish, build-site]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/deploy-pages@v4
        id: deployment
