#!/usr/bin/env bash
# Checks all prerequisites. With apt and root or sudo, it installs the missing ones. Otherwise it names them in one
# message, with the command that installs them. Usage: scripts/deps.sh GROUP…
#
# macOS has bash 3.2, in which an empty array counts as unset, so the lists are strings.
# shellcheck disable=SC2086
set -euo pipefail
cd "$(dirname "$0")/.."

has() { command -v "$1" >/dev/null 2>&1; }
has_file() { # PATTERN...
    local file
    for file in "$@"; do [ ! -e "$file" ] || return 0; done
    return 1
}
compiles() { # COMPILER LANGUAGE HEADER
    echo "#include <$3>" | $1 -x "$2" -E - >/dev/null 2>&1
}
# Searches where bindgen does. The patterns exclude libclang-cpp, which is a different library.
has_libclang() {
    [ -z "${LIBCLANG_PATH:-}" ] || return 0
    local folder xcode
    xcode=$(xcode-select --print-path 2>/dev/null || true)
    for folder in "$(llvm-config --libdir 2>/dev/null)" /usr{,/local}/lib*{,/*,/llvm*/lib*} "$xcode"{,/Toolchains/*}/usr/lib; do
        ! has_file "$folder"/libclang{,-[0-9]*}.{so*,dylib} || return 0
    done
    return 1
}
# With an unusable version, the bundled copy is compiled, and there is nothing to install.
has_rocksdb() { [ "${ROCKSDB:-system}" = bundled ] || scripts/rocksdb.sh >/dev/null || [ $? = 2 ]; }
has_python() { python3 -c "import $1" 2>/dev/null; }
has_node() { has npm && [ "$(node --print 'parseInt(process.versions.node)')" -ge "$minimum_node" ]; }
has_font() { [ -n "$(find /usr/share/fonts -name "$1" 2>/dev/null)" ]; }

manager=
for candidate in brew dnf apt-get; do ! has $candidate || manager=$candidate; done

need() { # PACKAGES CHECK...: PACKAGES is "APT[,DNF[,HOMEBREW]]"; an omitted name is the same as for apt
    local apt dnf brew name
    IFS=, read -r apt dnf brew <<<"$1"
    shift
    ! "$@" || return 0
    case $manager in dnf) name=${dnf:-$apt} ;; brew) name=${brew:-$apt} ;; *) name=$apt ;; esac
    if [ "$name" = xcode ]; then
        xcode=missing
    else
        case "$packages " in *" $name "*) ;; *) packages="$packages $name" ;; esac
    fi
}

check() { # GROUP...
    local group
    for group in "$@"; do
        case $group in
        build)
            need gcc,gcc,xcode compiles "${CC:-cc}" c stdio.h
            need g++,gcc-c++,xcode compiles "${CXX:-c++}" c++ cstdint
            need make,make,xcode has make
            # Reads RocksDB's header at build time.
            need libclang-dev,clang-devel,xcode has_libclang
            need librocksdb-dev,rocksdb-devel,rocksdb has_rocksdb
            ;;
        python) need python3,python3,python has_python tomllib ;;
        packages)
            check python
            need iproute2 has ip
            need debootstrap has debootstrap
            ;;
        # Unpacks the binaries and test data of earlier releases.
        releases) need zstd has zstd ;;
        sdk)
            check python
            has_node || node=missing
            need python3-venv,python3,python has_python 'ensurepip, venv'
            ;;
        bench)
            check python
            need curl has curl
            need openssl has openssl
            ;;
        test)
            # scripts/tools.sh downloads the tools that Debian lacks, and those that must not be installed system-wide.
            if [ "$manager" != apt-get ]; then
                echo "deps: these tests unpack Debian packages; run \`make test\` here, or use the dev container" >&2
                exit 1
            fi
            check sdk bench releases
            need git has git
            need procps has pgrep
            # Browsers for the web client's tests, and fonts for its screenshots.
            need chromium has chromium
            need firefox-esr eval 'has firefox-esr || has firefox'
            need webkit2gtk-driver has WebKitWebDriver
            need xvfb has Xvfb
            need fonts-inter has_font 'Inter-Regular.*'
            need fonts-dejavu-core has_font DejaVuSansMono.ttf
            need fonts-noto-color-emoji has_font NotoColorEmoji.ttf
            # An independent source of one-time codes.
            need oathtool has oathtool
            # Counts instructions.
            need valgrind has valgrind
            # Shifts the clock in tests that would otherwise wait for a week.
            need libfaketime has_file /usr/lib/*/faketime/libfaketimeMT.so.1
            # scripts/tools.sh unpacks some packages as an ordinary user, who can't fetch the package lists.
            apt-cache show prometheus prometheus-alertmanager slapd samba-ad-dc clamav-daemon c-icap nginx haproxy caddy >/dev/null 2>&1 || lists=missing
            ;;
        faults)
            # Fault injection for the chaos tests.
            need iproute2 has ip
            need nftables has nft
            need strace has strace
            need e2fsprogs has mkfs.ext4
            need mount has mount
            need util-linux has nsenter
            # For the Kubernetes tests.
            need debootstrap has debootstrap
            ;;
        arm64)
            need g++-aarch64-linux-gnu has aarch64-linux-gnu-g++
            need qemu-user-static has qemu-aarch64-static
            ;;
        *)
            echo "scripts/deps.sh: unknown package group: $group" >&2
            exit 2
            ;;
        esac
    done
}

minimum=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
minor=$(cargo --version 2>/dev/null | cut -d . -f 2 || true)
minimum_node=$(sed -n 's/.*"node": ">=\(.*\)"/\1/p' web/package.json)
rust='' node='' packages='' lists='' xcode=''
[ "${minor:-0}" -ge "${minimum#*.}" ] || rust=missing
check "$@"
[ -n "$rust$node$packages$lists$xcode" ] || exit 0

sudo=
[ "$(id -u)" = 0 ] || sudo=sudo
if [ -z "$rust$node" ] && [ "$manager" = apt-get ] && has "${sudo:-apt-get}"; then
    echo "deps: installing${packages:- the package lists}"
    if $sudo apt-get -qq update && $sudo env DEBIAN_FRONTEND=noninteractive apt-get -qq install --yes --no-install-recommends $packages; then
        packages='' lists=''
        check "$@"
        [ -n "$packages" ] || exit 0
    fi
fi

{
    echo "deps: some prerequisites are missing. Install them, and then try again."
    [ -z "$rust" ] || echo "  Rust $minimum or later: run \`rustup update stable\`, or see https://rustup.rs"
    [ -z "$node" ] || echo "  Node.js $minimum_node or later, with npm: see https://nodejs.org"
    [ -z "$xcode" ] || echo "  Apple's compilers: xcode-select --install"
    [ -z "$packages$lists" ] || case $manager in
    apt-get) echo "  As root: apt-get update && apt-get install --no-install-recommends$packages" ;;
    dnf) echo "  As root: dnf install$packages" ;;
    brew) echo "  brew install$packages" ;;
    *) echo "  Your system's equivalents of these Debian packages:$packages" ;;
    esac
    case $packages in *python*) echo "  python3 must be version 3.11 or later." ;; esac
    case $packages in *rocksdb*) echo "  RocksDB is optional: \`make ROCKSDB=bundled up\` compiles it, which takes much longer." ;; esac
} >&2
exit 1
