# A tag such as v0.3.0 runs all of CI and the long tests, and then publishes packages, image and chart.
# The variable REGISTRY names an OCI registry with a path, such as registry.example.com/team. The secrets REGISTRY_USER and
# REGISTRY_PASSWORD open it; without them the workflow signs in with its own token. The variable MSQUIC_FEED is the URL of
# Microsoft's Linux package repository, from which the packages get libmsquic.
# A tag such as v0.3.0-rc.1 is a pre-release. Only the highest release moves the image tags "latest" and "root".
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash

env:
  REGISTRY: ${{ vars.REGISTRY }}

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with: {dotnet-version: 11.0.x}
      - name: Check the tag, the variables and the registry credentials
        env:
          MSQUIC_FEED: ${{ vars.MSQUIC_FEED }}
          NAME: ${{ secrets.REGISTRY_USER || github.actor }}
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        run: |
          fail() { echo "::error::$1"; exit 1; }
          version=$(dotnet msbuild Predastore.Host -getProperty:Version)
          [[ $GITHUB_REF_NAME == "v$version" ]] || fail "Directory.Build.props has version $version, so the tag must be v$version"
          [[ $REGISTRY =~ ^[a-z0-9.:-]+(/[a-z0-9._-]+)*$ ]] || fail "Set the repository variable REGISTRY to HOST/PATH, in lower case"
          [[ $MSQUIC_FEED == https://* ]] || fail "Set the repository variable MSQUIC_FEED to an https URL"
          docker login --username "$NAME" --password-stdin "${REGISTRY%%/*}" <<< "$PASSWORD"

  test:
    needs: version
    uses: ./.github/workflows/ci.yaml
    with: {release: true}

  full:
    needs: version
    uses: ./.github/workflows/full.yaml

  long:
    needs: version
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8]
    uses: ./.github/workflows/ci.yaml
    with:
      tier: long
      part: ${{ matrix.part }}/8
      quic: true

  kubernetes:
    needs: version
    uses: ./.github/workflows/kubernetes.yaml

  packages:
    needs: version
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # The executable needs the glibc that it was linked with, or a newer one. So link on the oldest supported Debian.
    container: debian:12
    timeout-minutes: 60
    steps:
      - run: apt-get update && apt-get install -y ca-certificates clang curl git libicu72 libnuma1 mmdebstrap procps xz-utils
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with: {dotnet-version: 11.0.x}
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
          overwrite: true

  # On the runner itself, because a job's container has neither systemd nor Docker.
  install:
    needs: packages
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: packages-${{ runner.arch }}
          path: out
      - run: sudo scripts/packages/service.sh out/predastore_*.deb
      - name: Store and read an object with each image
        run: |
          request() {
            curl --silent --show-error --fail --max-time 30 --retry 30 --retry-delay 2 --retry-all-errors --aws-sigv4 aws:amz:us-east-1:s3 \
              --user release:a-long-secret --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@" http://127.0.0.1:9000/release/object
          }
          docker load --input out/predastore-*-image-*.tar
          for tag in latest root; do
            docker run --detach --pull never --name s3 --publish 127.0.0.1:9000:9000 \
              --env S3D_ROOT_USER=release --env S3D_ROOT_PASSWORD=a-long-secret --env S3D_BUCKETS=release "predastore:$tag"
            request --upload-file LICENSE || { docker logs s3; exit 1; }
            request | cmp - LICENSE
            docker exec s3 mc ready local
            docker rm --force --volumes s3
          done

  publish:
    needs: [test, full, long, kubernetes, install]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0}
      - uses: actions/download-artifact@v4
        with: {pattern: packages-*, path: out, merge-multiple: true}
      - name: Prepare all files before anything is published
        run: |
          version=${GITHUB_REF_NAME#v}
          sed -i "s|repository: predastore|repository: $REGISTRY/predastore|" deploy/helm/predastore/values.yaml
          helm package deploy/helm/predastore --version "$version" --app-version "$version" --destination out
          (cd out && sha256sum -- *) > SHA256SUMS
          highest=$(git tag --list --sort=version:refname | sed -nE '/^v[0-9]+(\.[0-9]+){2}$/p' | tail -n 1)
          if [[ $GITHUB_REF_NAME == "$highest" ]]; then echo LATEST=true; else echo LATEST=false; fi >> "$GITHUB_ENV"
      - name: Sign in
        env:
          NAME: ${{ secrets.REGISTRY_USER || github.actor }}
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        run: |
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
            tags=(--tag "$image:$tag")
            [[ $LATEST == false ]] || tags+=(--tag "$image:$moving")
            docker buildx imagetools create "${tags[@]}" "$image:$tag-x64" "$image:$tag-arm64"
          done
      - name: Publish the chart
        run: helm push "out/predastore-${GITHUB_REF_NAME#v}.tgz" "oci://$REGISTRY/charts"
      - name: Publish the packages
        env:
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: |
          gh release create "$GITHUB_REF_NAME" --verify-tag --latest="$LATEST" --prerelease="$PRERELEASE" \
            --notes 'See docs/release-notes.md and docs/guides/upgrading.md.' out/* SHA256SUMS
