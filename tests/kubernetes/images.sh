#!/usr/bin/env bash
# Builds image archives without Docker: images.sh FOLDER HANSARD_CHAOS TAG=HANSARD…
#
# Each image is the last stage of deploy/Dockerfile with two additions: hansard-chaos for the load, and Debian's RocksDB,
# which local builds link to.
set -euo pipefail
cd "$(dirname "$0")/../.."

folder=$1 chaos=$2
shift 2
root=$folder/root
cached=${HANSARD_TOOLS:-$HOME/.cache/hansard-tools}/image-$(cat deploy/Dockerfile scripts/image.py tests/kubernetes/images.sh | sha256sum | cut -c -12).tar

mkdir -p "$folder/built/out"
if [ -f "$cached" ]; then
    tar -C "$folder" -xf "$cached"
else
    scripts/debian_root.sh "$root"
    chroot "$root" sh -c 'apt-get update -qq && apt-get install -qq --no-install-recommends librocksdb7.8 && apt-get clean' >"$folder/apt.log" 2>&1 || {
        cat "$folder/apt.log" >&2
        exit 1
    }
    # The cached copy holds no binary, so that every build can use it.
    touch "$folder"/built/out/hansard{,.cdx.json}
    scripts/image.py "$root" "$folder/built" >"$folder/entrypoint"
    # Debian's slim image omits these too.
    rm -r "$root"/usr/share/{doc,locale,man}
    tar -C "$folder" -cf "$cached.part" root entrypoint
    mv "$cached.part" "$cached"
fi

install --strip "$chaos" "$root/usr/local/bin/hansard-chaos"
for image in "$@"; do
    install --strip "${image#*=}" "$root/usr/local/bin/hansard"
    scripts/oci.py "$root" "hansard:${image%%=*}" "$folder/${image%%=*}.tar" 0 <"$folder/entrypoint"
done
