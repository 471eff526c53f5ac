#!/usr/bin/env bash
# Lints all Python files, type-checks those that are not tests, and runs the unit tests in scripts/. The files in
# `legacy` are not type-checked yet: remove a file from the list when you rewrite it. sdk/python/run.sh checks the
# SDK and the examples, because they need the SDK's dependencies.
set -euo pipefail
cd "$(dirname "$0")/.."

legacy=(deploy/sbom.py deploy/helm/render.py deploy/k8s/check.py deploy/k8s/schemas.py scripts/bench.py scripts/image.py)
tools=$(scripts/tools.sh python-lint)/bin
mapfile -t files < <(git ls-files '*.py' ':!sdk/python' ':!examples')
"$tools/ruff" check --quiet "${files[@]}"
# The package scripts/runner is checked through scripts/suites.py, which imports it.
mapfile -t folders < <(dirname "${files[@]}" | grep -vE '^(tests|scripts/runner)' | sort -u)
folders+=(tests/conformance tests/disasters)
for folder in "${folders[@]}"; do
    # Scripts of a folder import each other by their bare names.
    typed=()
    for file in "$folder"/*.py; do
        case " ${legacy[*]} $file" in *_test.py | *" $file "*" $file") ;; *) typed+=("${file##*/}") ;; esac
    done
    [ ${#typed[@]} = 0 ] || (cd "$folder" && "$tools/mypy" --strict --no-error-summary --cache-dir="${TMPDIR:-/tmp}/hansard-mypy-$UID" "${typed[@]}")
done
python3 -B -m unittest discover --start-directory scripts --pattern '*_test.py'
echo "python: lint clean"
