# Builds s3d on macOS and Windows, and tests a single server. Releases do not wait for this workflow.
name: macOS and Windows
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: platforms-${{ github.ref }}
  cancel-in-progress: true
defaults:
  run:
    shell: bash

jobs:
  server:
    strategy:
      fail-fast: false
      matrix:
        include:
          - {os: macos-15, runtime: osx-arm64}
          - {os: windows-2025, runtime: win-x64}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/setup-dotnet@v4
        with: {dotnet-version: 11.0.x}
      - run: dotnet publish Predastore.Host --runtime ${{ matrix.runtime }} --self-contained --output artifacts/s3d
      - run: scripts/smoke-test.sh artifacts/s3d/s3d
      # Artifacts lose the executable bit, and an archive keeps it.
      - run: tar -czf predastore-${{ matrix.runtime }}.tar.gz LICENSE -C artifacts s3d
      - uses: actions/upload-artifact@v4
        with:
          name: predastore-${{ matrix.runtime }}
          path: predastore-${{ matrix.runtime }}.tar.gz
