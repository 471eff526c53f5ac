#!/usr/bin/env bash
# Installs missing system packages. It needs root only if a package is missing.
# Usage: scripts/deps.sh build|test|faults|bench|packages|sdk…
set -euo pipefail

packages=()
lists=
want() { # MARKER PACKAGE: adds PACKAGE unless the command or file MARKER exists
    command -v "$1" >/dev/null 2>&1 || [ -e "$1" ] || packages+=("$2")
}
want_any() { # PACKAGE FILE...: adds PACKAGE unless one of the files exists
    local package=$1 file
    shift
    for file in "$@"; do
        [ -e "$file" ] && return
    done
    packages+=("$package")
}
want_npm_and_venv() {
    want npm npm
    want python3 python3
    python3 -c 'import ensurepip, venv' 2>/dev/null || packages+=(python3-venv)
}

for purpose in "$@"; do
    case $purpose in
    build)
        want cc gcc
        want c++ g++
        want make make
        # Reads RocksDB's header at build time.
        # The pattern excludes libclang-cpp, which is installed with the compiler.
        want_any libclang-dev /usr/lib/llvm-*/lib/libclang{,-[0-9]*}.so /usr/lib/*/libclang{,-[0-9]*}.so
        [ "${ROCKSDB:-system}" = bundled ] || want_any librocksdb-dev /usr/include/rocksdb/c.h
        ;;
    test)
        # scripts/tools.sh downloads the tools that Debian lacks, and those that must not be installed system-wide.
        want_npm_and_venv
        want curl curl
        # Creates certificates for the SDKs' tests.
        want openssl openssl
        want /bin/kill procps
        # Browsers for the web client's tests, and fonts for its screenshots.
        want chromium chromium
        want firefox-esr firefox-esr
        want WebKitWebDriver webkit2gtk-driver
        want Xvfb xvfb
        want /usr/share/fonts/opentype/inter/Inter-Regular.otf fonts-inter
        want /usr/share/fonts/truetype/dejavu/DejaVuSansMono.ttf fonts-dejavu-core
        want /usr/share/fonts/truetype/noto/NotoColorEmoji.ttf fonts-noto-color-emoji
        # Counts instructions.
        want valgrind valgrind
        # Unpacks the test data of earlier releases.
        want zstd zstd
        # Shifts the clock in tests that would otherwise wait for a week.
        want_any libfaketime /usr/lib/*/faketime/libfaketimeMT.so.1
        # scripts/tools.sh unpacks some packages as an ordinary user, who can't fetch the package lists.
        ! command -v apt-cache >/dev/null || apt-cache show prometheus prometheus-alertmanager slapd samba-ad-dc clamav-daemon c-icap nginx haproxy caddy >/dev/null 2>&1 || lists=missing
        ;;
    faults)
        # Fault injection for the chaos tests.
        want ip iproute2
        want nft nftables
        want strace strace
        want mkfs.ext4 e2fsprogs
        want mount mount
        want nsenter util-linux
        want_any libfaketime /usr/lib/*/faketime/libfaketimeMT.so.1
        # For the Kubernetes tests.
        want debootstrap debootstrap
        want openssl openssl
        ;;
    sdk)
        want_npm_and_venv
        ;;
    bench)
        want python3 python3
        want curl curl
        want openssl openssl
        ;;
    packages)
        want python3 python3
        ;;
    *)
        echo "scripts/deps.sh: unknown package group: $purpose" >&2
        exit 2
        ;;
    esac
done

command -v cargo >/dev/null || {
    echo "deps: no Rust toolchain found; install one from https://rustup.rs" >&2
    exit 1
}
[ ${#packages[@]} -gt 0 ] || [ -n "$lists" ] || exit 0

if ! command -v apt-get >/dev/null; then
    echo "deps: missing: ${packages[*]} (names of Debian packages); install their equivalents with your package manager" >&2
    exit 1
fi
root=()
if [ "$(id -u)" != 0 ]; then
    command -v sudo >/dev/null || {
        echo "deps: missing: ${packages[*]:-the package lists}; run this as root, and then try again:" >&2
        echo "    apt-get update && apt-get install --no-install-recommends ${packages[*]}" >&2
        exit 1
    }
    root=(sudo)
fi
echo "deps: installing ${packages[*]:-the package lists}"
export DEBIAN_FRONTEND=noninteractive
"${root[@]}" apt-get -qq update
[ ${#packages[@]} -gt 0 ] || exit 0
"${root[@]}" apt-get -qq install --yes --no-install-recommends "${packages[@]}"
