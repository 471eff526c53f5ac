#!/bin/sh
# A C compiler that writes empty object files. It lets `cargo check` run the build scripts of crates with C code for a
# target whose SDK is not installed. Nothing is linked, so the objects are never read.
previous=
for argument in "$@"; do
    # A compiler that accepts this option would be taken for MSVC.
    [ "$argument" != "-?" ] || exit 1
    [ "$previous" != -o ] || : >"$argument"
    previous=$argument
done
