#!/usr/bin/env bash
# The benchmark of compression, for bench.sh, which sources this file.
# shellcheck disable=SC2154 # bench.sh sets the variables.

# compare_cpu CLUSTER|server: random bytes, and the C# files of this checkout. The differences are smaller than those between two
# equal stores, so one store serves a bucket with compression and one without, in many short rounds.
compare_cpu() {
  local kind content=()
  if [[ $1 == server ]]; then
    with_lock "$ROOT/artifacts/build.lock" unpack_program
    use_development_key
    start_server compression 9040 "$S3D"
  else
    start_cluster compression "$1"
  fi
  (cd "$ROOT" && git ls-files -z '*.cs' | xargs -0 cat) > "$WORK/text"
  for kind in random text; do
    echo "$kind:"
    dotnet "$BENCHMARKS" load "${args[@]}" --ca "$WORK/ca.pem" --cells "${BENCH_CELLS:-(put|get)-(64k-16|1m-16|8m-6)$}" \
      --seconds "${BENCH_SECONDS:-0.3}" --rounds "${BENCH_ROUNDS:-41}" ${content[@]+"${content[@]}"}
    content=(--content "$WORK/text")
  done
}
