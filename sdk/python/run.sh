#!/usr/bin/env bash
# Generates, checks and packages the Python SDK. The first use downloads pinned tools into ~/.cache/hansard-tools
# (HANSARD_TOOLS). Afterwards, it works offline. Every command except `installed` first updates the generated code.
set -euo pipefail

sdk=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$sdk/../.." && pwd)
tools=${HANSARD_TOOLS:-$HOME/.cache/hansard-tools}
mapfile -t linters < <(sed -n 's/^RUFF=/ruff==/p; s/^MYPY=/mypy==/p' "$root/scripts/tools.sh")
venv=$tools/python-sdk-$({ cat "$sdk/requirements-dev.txt" && echo "${linters[*]}"; } | sha256sum | cut -c1-12)
python=$venv/bin/python

usage() {
    cat >&2 <<'END'
usage: sdk/python/run.sh COMMAND
  installed      install the tools, and do nothing else
  generate       update the code that is derived from the .proto files and the workspace's version
  check          check lints, formatting and types, also of examples/
  test           run the unit tests
  package DIR    build the wheel into DIR
  driver         run the driver of the conformance suite
  exec FILE...   run a Python program with this checkout's SDK
END
    exit 2
}

install_tools() {
    [ ! -f "$venv/complete" ] || return 0
    mkdir -p "$tools"
    (
        flock 9
        [ ! -f "$venv/complete" ] || exit 0
        python3 -m venv --clear "$venv"
        "$python" -m pip install --quiet --disable-pip-version-check -r "$sdk/requirements-dev.txt" "${linters[@]}"
        touch "$venv/complete"
    ) 9>"$tools/python-sdk.lock" >&2
}

check() {
    cd "$sdk"
    "$venv/bin/ruff" check --quiet --no-cache --config pyproject.toml . "$root"/examples/*.py
    "$venv/bin/ruff" format --quiet --no-cache --diff --config pyproject.toml . "$root"/examples/{bot,chat}.py
    "$venv/bin/mypy" --strict --no-error-summary --cache-dir="${TMPDIR:-/tmp}/hansard-sdk-mypy-$UID" \
        hansard generate.py hatch_build.py conformance/driver.py tests "$root"/examples/*.py
    echo "python sdk: lint clean"
}

case ${1:-}:$# in
installed:1 | generate:1 | check:1 | test:1 | driver:1 | package:2) ;;
exec:*) [ $# -gt 1 ] || usage ;;
*) usage ;;
esac
install_tools
[ "$1" != installed ] || exit 0
# Concurrent runs wait for each other. Output goes to standard error, because the driver's standard output is a protocol.
flock "$sdk/generate.py" "$python" "$sdk/generate.py" >&2
export PYTHONPATH=$sdk${PYTHONPATH:+:$PYTHONPATH}

case $1 in
check) check ;;
test) cd "$sdk" && exec "$python" -W error -m unittest discover --start-directory tests --pattern '*_test.py' ;;
package)
    mkdir -p "$2"
    destination=$(cd "$2" && pwd)
    cd "$sdk" && exec "$python" -m hatchling build --target wheel --directory "$destination"
    ;;
driver) exec "$python" "$sdk/conformance/driver.py" ;;
exec) exec "$python" "${@:2}" ;;
esac
