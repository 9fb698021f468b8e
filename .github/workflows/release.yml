# The steps of make release, with the gate's parts in parallel (docs/development/releasing.md).
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
concurrency: release-${{ github.ref }}
env:
  TAG: ${{ github.ref_name }}
jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {fetch-depth: 0, persist-credentials: false}
    - run: make release-check
  suites:
    needs: [check]
    uses: ./.github/workflows/nightly.yml
  verify:
    needs: [check]
    uses: ./.github/workflows/make.yml
    with: {target: verify}
  vulncheck:
    needs: [check]
    uses: ./.github/workflows/make.yml
    with: {target: vulncheck}
  publish:
    needs: [suites, verify, vulncheck]
    runs-on: ${{ vars.RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 180
    environment: release
    permissions:
      contents: write
    container:
      image: golang:1.27-bookworm
      options: --privileged # for buildah
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {fetch-depth: 0, persist-credentials: false}
    - run: make github-container
    - run: make release-tools
    - run: make dist
      env:
        DOWNLOAD_URL: ${{ github.server_url }}/${{ github.repository }}/releases/download/${{ github.ref_name }}
    - run: make release-sign
      env:
        RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
    - run: make release-publish
      env:
        GH_REPO: ${{ github.repository }}
        GH_TOKEN: ${{ github.token }}
