# Runs one make target for another workflow. The lab needs root and Debian's packages, which a runner's Ubuntu lacks.
name: Make
on:
  workflow_call:
    inputs:
      target: {type: string, required: true}
permissions:
  contents: read
jobs:
  make:
    runs-on: ${{ vars.RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 300 # a part of the gate, and its set-up with empty caches
    container:
      image: golang:1.27-bookworm
      # New loop devices appear only in the host's /dev. containerd cannot keep its layers on the container's overlay.
      options: >-
        --privileged --init --cgroupns=host
        --volume /dev:/dev --volume /lib/modules:/lib/modules:ro --volume /tmp --volume /var/tmp
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with:
        fetch-depth: 0 # the compatibility and upgrade tests read the released commits
        persist-credentials: false
    - run: make github-container
    - run: make setup
    - run: make "$MAKE_TARGET"
      env:
        MAKE_TARGET: ${{ inputs.target }}
