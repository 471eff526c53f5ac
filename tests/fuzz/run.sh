#!/usr/bin/env bash
# Builds the fuzz targets with coverage instrumentation, and runs them under libFuzzer. `make fuzz` runs this script in
# the root of the checkout (docs/contribute/fuzzing.md).
set -euo pipefail

folder=${CARGO_TARGET_DIR:-target}/fuzzing
host=$(rustc --print host-tuple)
program=$folder/$host/fuzz/hansard-fuzz

# With --target, the flags do not apply to build scripts and macros, which are not linked with libFuzzer.
cargo --config tests/fuzz/coverage.toml build --locked --profile fuzz --target "$host" --target-dir "$folder" \
    -p hansard-fuzz --features libfuzzer ${LIGHT:+--no-default-features}

all=$(FUZZ_EXPORT=$folder/targets "$program")
names=()
for name in $all; do
    if [[ $name == "${TARGET:-}" ]]; then
        names=("$name")
        break
    elif [[ $name == "${TARGET:-}"* ]]; then
        names+=("$name")
    fi
done
if ((${#names[@]} == 0)) || [[ -n ${INPUT:-} && ${#names[@]} != 1 ]]; then
    printf 'Set TARGET to one of these names:\n%s\n' "$all" >&2
    exit 2
fi

# The length is MAX_INPUT_BYTES. The targets have their own, stricter limits of time and memory.
limits=(-max_len=65536 -timeout=60)
if [[ -n ${INPUT:-} ]]; then
    FUZZ_TARGET=${names[0]} exec "$program" "${limits[@]}" "$INPUT"
fi

seed=${SEED:-$(date +%s)}
seconds=$(((${FUZZ_SECONDS:-60} + ${#names[@]} - 1) / ${#names[@]}))
echo "fuzz: SEED=$seed, $seconds s for each of ${#names[@]} targets"
status=0
for name in "${names[@]}"; do
    files=$folder/targets/$name
    # libFuzzer takes a time of 0 as unlimited, and a seed of 0 as random.
    if FUZZ_TARGET=$name "$program" "${limits[@]}" -max_total_time=$((seconds > 0 ? seconds : 1)) \
        -seed=$((10#$seed % 2147483647 + 1)) -dict="$files/dictionary" -artifact_prefix="$files/" "$files/corpus" \
        >"$files/log" 2>&1; then
        awk -v name="$name" '$2 == "INITED" { first = $4 }
            $2 == "DONE" { print name ": " substr($1, 2) " inputs, coverage grew from " first " to " $4 " edges" }' "$files/log"
    else
        status=1
        echo "$name: the log is in $files/log"
        sed -n '/panicked at/{N;p;}; /ERROR/p' "$files/log" | cut -c 1-500
        input=$(sed -n 's/.*Test unit written to //p' "$files/log" | tail -n 1)
        echo "FAILED: make fuzz TARGET=$name${input:+ INPUT=$input}${LIGHT:+ LIGHT=1}"
    fi
done
exit $status
