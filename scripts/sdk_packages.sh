#!/usr/bin/env bash
# Builds the Python wheel and the npm tarball, installs both outside the checkout, and tests them against a cluster.
#
# Usage: scripts/sdk_packages.sh PROGRAM FOLDER [OPTION...]. The options go to tests/conformance/main.py.
#
# It needs no root. The packages' dependencies are downloaded, as they are for a user.
set -euo pipefail

program=$(realpath "$1")
folder=$(realpath -m "$2")
shift 2
root=$(cd "$(dirname "$0")/.." && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
unset PYTHONPATH NODE_PATH

for sdk in python typescript; do "$root/sdk/$sdk/run.sh" package built >/dev/null; done

python3 -m venv venv
venv/bin/pip install --quiet --disable-pip-version-check built/*.whl
echo '{"private": true}' >package.json
npm install --no-audit --no-fund --loglevel=error ./built/*.tgz >/dev/null

cp "$root"/sdk/python/conformance/driver.py "$root"/sdk/typescript/conformance/driver.mjs "$root"/examples/bot.{py,mjs} .
"$root/tests/conformance/main.py" --hansard "$program" --installed "$scratch" "$@"

mkdir -p "$folder"
for package in built/*; do
    cp "$package" "$folder"
    echo "packages: $folder/${package#built/} installs and runs outside the checkout"
done
