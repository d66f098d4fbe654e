# Tests the Helm chart on a real Kubernetes. The release workflow calls it too.
name: Kubernetes
on:
  pull_request:
    paths: [deploy/**, tests/kubernetes/**, Predastore.Host/**, .github/workflows/kubernetes.yaml]
  push:
    branches: [main]
  workflow_call:
permissions:
  contents: read
concurrency:
  group: kubernetes-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
defaults:
  run:
    shell: bash

jobs:
  chart:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        # The test installs the chart of an older commit.
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-dotnet@v4
        with: {dotnet-version: 11.0.x}
      - uses: actions/setup-python@v5
        with: {python-version: "3.11"}
      - uses: azure/setup-helm@v4
      - uses: helm/kind-action@v1
        with: {cluster_name: kind}
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none, micromamba-binary-path: /usr/local/bin/micromamba}
      - run: pip install boto3 PyYAML
      - name: Build the images of this commit and of 0.4.0
        run: |
          build() {
            "$1/scripts/package.sh" tarball "$RUNNER_TEMP/out-$2"
            docker build --file "$1/deploy/Dockerfile" --tag "predastore:$2" "$RUNNER_TEMP/out-$2"
            kind load docker-image "predastore:$2"
          }
          git worktree add --detach "$RUNNER_TEMP/old" ccff4c1
          build . test
          build "$RUNNER_TEMP/old" 0.4.0
      - name: Build an image of MinIO
        run: |
          micromamba create --yes --quiet --prefix "$RUNNER_TEMP/minio" --override-channels -c conda-forge minio-server
          printf 'FROM debian:13-slim\nCOPY minio /usr/bin/\n' | docker build --file - --tag minio:test "$RUNNER_TEMP/minio/bin"
          kind load docker-image minio:test
      - run: >-
          tests/kubernetes/run.py --kubeconfig ~/.kube/config --image predastore:test --old-image predastore:0.4.0
          --minio-image minio:test
