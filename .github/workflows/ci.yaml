# Runs the gate for every pull request and for main. Other workflows call it for the other tiers.
name: CI
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
    inputs:
      release:
        description: Also audit the packages.
        type: boolean
        default: false
      tier:
        description: gate, full or long.
        type: string
        default: gate
      part:
        description: The part of the long tests, such as 2/8.
        type: string
        default: 1/1
      quic:
        description: Install libmsquic, without which the tests of QUIC are skipped.
        type: boolean
        default: false
permissions:
  contents: read
concurrency:
  group: ci-${{ github.workflow }}-${{ github.ref }}-${{ inputs.tier }}-${{ inputs.part }}-${{ inputs.quic }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
defaults:
  run:
    shell: bash

jobs:
  test:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # Outside the gate, tests mount small file systems, create network namespaces and trace processes.
      options: --init ${{ (inputs.tier || 'gate') != 'gate' && '--privileged' || '' }}
    timeout-minutes: ${{ inputs.tier == 'long' && 300 || inputs.tier == 'full' && 150 || 45 }}
    steps:
      - name: Install the tools of the system
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates curl git iproute2 libicu72 openssl procps python3-pip zstd
          git config --global --add safe.directory '*'
      - uses: actions/checkout@v4
        with:
          # The upgrade tests build older commits.
          fetch-depth: ${{ (inputs.tier || 'gate') == 'gate' && 1 || 0 }}
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with: {dotnet-version: 11.0.x}
      - uses: actions/setup-node@v4
        with: {node-version: 26}
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none, micromamba-binary-path: /usr/local/bin/micromamba}
      - name: Keep the S3 clients and the build of the last release
        uses: actions/cache@v4
        with:
          path: ~/.cache/predastore
          key: clients-${{ inputs.tier }}-${{ hashFiles('scripts/clients.sh', 'scripts/old-state.sh', 'scripts/lint/package-lock.json') }}
      - name: Audit the NuGet packages
        if: inputs.release
        run: dotnet restore Predastore.Host --force -p:NuGetAudit=true -p:NuGetAuditMode=all
      - name: Install libmsquic
        if: inputs.quic
        env:
          MSQUIC_FEED: ${{ vars.MSQUIC_FEED }}
        run: scripts/msquic.sh "$RUNNER_TEMP/msquic"
      - run: .ci/run
        if: (inputs.tier || 'gate') == 'gate'
      - run: .ci/run "--$TIER"
        if: (inputs.tier || 'gate') != 'gate'
        env:
          TIER: ${{ inputs.tier }}
          TEST_PART: ${{ inputs.part }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-results-${{ hashFiles('artifacts/test-results/*/phases') }}
          path: artifacts/test-results
