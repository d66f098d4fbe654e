# Runs .ci/run for every pull request and for main. The release workflow calls it too.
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
      long:
        description: Run this part of the long tests instead, such as 2/8.
        type: string
        default: ""
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}-${{ inputs.long }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
defaults:
  run:
    shell: bash

jobs:
  test:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # The tests mount small file systems, create network namespaces and trace processes.
      options: --privileged --init
    timeout-minutes: ${{ inputs.long && 300 || 90 }}
    steps:
      - name: Install the tools of the system
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates curl git iproute2 libicu72 openssl procps python3-pip zstd
          git config --global --add safe.directory '*'
      - uses: actions/checkout@v4
        # The upgrade tests build older commits.
        with: {fetch-depth: 0, persist-credentials: false}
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
          key: clients-${{ hashFiles('scripts/clients.sh', 'scripts/old-state.sh', 'scripts/lint/package-lock.json') }}
      - name: Audit the NuGet packages
        if: inputs.release
        run: dotnet restore Predastore.Host --force -p:NuGetAudit=true -p:NuGetAuditMode=all
      - run: .ci/run
        if: ${{ !inputs.long }}
      - name: Run the long tests
        if: inputs.long
        env:
          MSQUIC_FEED: ${{ vars.MSQUIC_FEED }}
          TEST_PART: ${{ inputs.long }}
        run: |
          scripts/msquic.sh "$RUNNER_TEMP/msquic"
          .ci/run --long
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-results-${{ hashFiles('artifacts/test-results/*/listed') }}
          path: artifacts/test-results
