#!/bin/sh
# Packages the Helm chart, and prints the path of the archive. Usage: deploy/helm/package.sh FOLDER.
set -eu

here=$(dirname "$0")
# `helm package` would give it the same name as the TypeScript SDK.
archive=$1/hansard-chart-$(sed -n 's/^version: //p' "$here/hansard/Chart.yaml").tgz
tar --create --gzip --sort=name --owner=0 --group=0 --directory "$here" --file "$archive" hansard
echo "$archive"
