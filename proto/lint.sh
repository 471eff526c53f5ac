#!/bin/sh
# Lints the .proto files with buf, and checks them against the descriptors of the last release for breaking changes.
set -eu

cd "$(dirname "$0")"
buf=$(../scripts/tools.sh buf)/node_modules/.bin/buf
"$buf" lint
"$buf" breaking --against "tests/golden/descriptors-0.4.0.binpb#format=binpb"
echo "proto: lint clean, no breaking change"
