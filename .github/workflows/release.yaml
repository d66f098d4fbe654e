# A tag such as v0.3.0 runs all of CI and the long tests, and then publishes packages, image and chart.
# The variable REGISTRY names an OCI registry with a path, such as registry.example.com/team. The secrets REGISTRY_USER and
# REGISTRY_PASSWORD open it; without them the workflow signs in with its own token. The variable MSQUIC_FEED is the URL of
# Microsoft's Linux package repository, from which the packages get libmsquic.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with: {dotnet-version: 10.0.x}
      - name: Check that the tag is the version
        run: test "v$(dotnet msbuild Predastore.Host -getProperty:Version)" = "$GITHUB_REF_NAME"

  test:
    needs: version
    uses: ./.github/workflows/ci.yaml
    with: {release: true}

  long:
    needs: version
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8]
    uses: ./.github/workflows/ci.yaml
    with:
      long: ${{ matrix.part }}/8

  packages:
    needs: [test, long]
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # The executable needs the glibc that it was linked with, or a newer one. So link on the oldest supported Debian.
    container: debian:12
    timeout-minutes: 60
    steps:
      - run: apt-get update && apt-get install -y ca-certificates clang curl git libicu72 libnuma1 mmdebstrap procps xz-utils
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with: {dotnet-version: 10.0.x}
      - run: scripts/msquic.sh "$RUNNER_TEMP/msquic"
        env:
          MSQUIC_FEED: ${{ vars.MSQUIC_FEED }}
      - run: for kind in tarball deb image; do PACKAGE_MSQUIC=$RUNNER_TEMP/msquic scripts/package.sh "$kind" out; done
      - if: runner.arch == 'X64'
        run: scripts/package.sh tool out
      - run: PACKAGES=$PWD/out scripts/test-packages.sh tarball
      - uses: actions/upload-artifact@v4
        with:
          name: packages-${{ runner.arch }}
          path: out

  publish:
    needs: packages
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    env:
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: {path: out, merge-multiple: true}
      - name: Sign in
        env:
          NAME: ${{ secrets.REGISTRY_USER || github.actor }}
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        run: |
          : "${REGISTRY:?Set the variable REGISTRY of this repository}"
          docker login --username "$NAME" --password-stdin "${REGISTRY%%/*}" <<< "$PASSWORD"
          helm registry login --username "$NAME" --password-stdin "${REGISTRY%%/*}" <<< "$PASSWORD"
      - name: Publish the image
        run: |
          version=${GITHUB_REF_NAME#v} image=$REGISTRY/predastore
          for names in "$version latest" "$version-root root"; do
            read -r tag moving <<< "$names"
            for arch in x64 arm64; do
              skopeo copy "oci-archive:out/predastore-$version-image-$arch.tar:$tag" "docker://$image:$tag-$arch"
            done
            docker buildx imagetools create --tag "$image:$tag" --tag "$image:$moving" "$image:$tag-x64" "$image:$tag-arm64"
          done
      - name: Publish the chart
        run: |
          sed -i "s|repository: predastore|repository: $REGISTRY/predastore|" deploy/helm/predastore/values.yaml
          helm package deploy/helm/predastore --destination out
          helm push "out/predastore-${GITHUB_REF_NAME#v}.tgz" "oci://$REGISTRY/charts"
      - name: Publish the packages
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          cd out
          sha256sum -- * > ../SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes 'See docs/release-notes.md and docs/guides/upgrading.md.' ./* ../SHA256SUMS
