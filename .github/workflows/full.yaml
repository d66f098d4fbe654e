# Looks for new faults in main every night, with the native build and fresh seeds. A release runs it too.
name: Full tests
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read

jobs:
  full:
    strategy:
      fail-fast: false
      matrix:
        # With libmsquic, nodes of a cluster file use QUIC. Without it they use TLS, and the errors for its absence are tested.
        quic: [true, false]
    uses: ./.github/workflows/ci.yaml
    with:
      tier: full
      quic: ${{ matrix.quic }}
