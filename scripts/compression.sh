#!/usr/bin/env bash
# The benchmarks of compression, for bench.sh, which sources this file.
# shellcheck disable=SC2154 # bench.sh sets the variables.

# compare_cpu CLUSTER|server: a store with compression beside one without, for random bytes and for the C# files of this checkout.
compare_cpu() {
  local state port=9030 content=()
  with_lock "$ROOT/artifacts/build.lock" unpack_program
  use_development_key
  for state in off on; do
    if [[ $1 == server ]]; then
      MINIO_COMPRESSION_ENABLE=$state start_server "$state" $((port += 10)) "$S3D"
    else
      MINIO_COMPRESSION_ENABLE=$state start_cluster "$state" "$1"
    fi
  done
  (cd "$ROOT" && git ls-files -z '*.cs' | xargs -0 cat) > "$WORK/text"
  for state in random text; do
    echo "$state:"
    dotnet "$BENCHMARKS" load "${args[@]}" --ca "$WORK/ca.pem" --cells "${BENCH_CELLS:-(put|get)-(64k-16|1m-16|8m-6)$}" \
      --seconds "${BENCH_SECONDS:-0.5}" --rounds "${BENCH_ROUNDS:-15}" ${content[@]+"${content[@]}"}
    content=(--content "$WORK/text")
  done
}
