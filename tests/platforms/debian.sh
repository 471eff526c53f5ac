#!/usr/bin/env bash
# Follows the README as an ordinary user without sudo, in a minimal Debian that has only Rust and the last commit.
#
#   tests/platforms/debian.sh RELEASE make    runs `make up`, the quick start and `make test`
#   tests/platforms/debian.sh RELEASE cargo   runs `cargo build` and `cargo install`, which compile the bundled RocksDB
#
# It needs root. With ROOT=DIRECTORY, the system and its build are kept there for the next run.
set -euo pipefail
cd "$(dirname "$0")/../.."
release=$1
mode=$2

root=${ROOT:-$(mktemp -d -p /var/tmp)/root}
[ -n "${ROOT:-}" ] || trap 'rm -rf --one-file-system "${root%/root}"' EXIT
home=/home/tester

as() { # USER SCRIPT
    unshare --pid --kill-child --mount bash -ec '
        mount --bind -o ro "$(rustc --print sysroot)" "$0/opt/rust"
        mount -t proc proc "$0/proc"
        mount -t tmpfs tmpfs "$0/dev/shm"
        exec chroot "$0" "$@"' "$root" setpriv --reuid="$1" --regid="$1" --clear-groups \
        env -i -C $home/hansard HOME=$home PATH=/opt/rust/bin:/usr/sbin:/usr/bin CARGO_NET_OFFLINE=true bash -euc "$2"
}

if [ ! -d "$root" ]; then
    scripts/debian_root.sh "$root" "$release"
    chroot "$root" useradd tester
fi
cargo fetch --locked --quiet
mkdir -p "$root/opt/rust" "$root$home"/{hansard,.cargo/registry}
cp -r "${CARGO_HOME:-$HOME/.cargo}"/registry/{cache,index} "$root$home/.cargo/registry"
# The index lets git skip unchanged files, so that a kept build stays current.
GIT_INDEX_FILE=$root/index git -c core.trustctime=false -c core.checkstat=minimal --work-tree="$root$home/hansard" read-tree --reset -u HEAD
chroot "$root" chown -R tester: $home

# An administrator runs the command that the user's first attempt prints.
if ! message=$(as tester 'scripts/deps.sh build python' 2>&1); then
    echo "$message"
    as root "export DEBIAN_FRONTEND=noninteractive; $(sed -n 's/.*As root: //p' <<<"$message") --yes" >/dev/null
fi

case $mode in
make)
    start='make up'
    ;;
cargo)
    as tester 'export ROCKSDB_COMPILE=1 && cargo build && cargo install --locked --debug --path cli'
    start='~/.cargo/bin/hansard dev'
    ;;
*) echo "debian.sh: the mode must be make or cargo" >&2 && exit 2 ;;
esac

# The cluster ends with the process namespace.
as tester "rm -rf data; : >~/up.log; $start >>~/up.log 2>&1 &"'
    until grep -q "Hansard is ready" ~/up.log; do kill -0 $! || { cat ~/up.log && exit 1; }; sleep 1; done
    sed -n "/^export PATH=/,/^hansard history/p" README.md >~/quick-start.sh
    PATH=$PATH:~/.cargo/bin bash -e ~/quick-start.sh | tail -n 1 | grep "hello, Denver"
    echo "debian: the first message was read after $SECONDS s"'
[ "$mode" = cargo ] || as tester 'make test; echo "debian: make test took $SECONDS s"'
