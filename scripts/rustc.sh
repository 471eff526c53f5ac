#!/usr/bin/env bash
# Cargo's RUSTC_WRAPPER for the local build. It compiles test programs without optimisation, which a cargo profile
# cannot express. The libraries that they link stay optimised.
case " $* " in
# The property tests of the domain would lose more time in running than they save in compiling.
*" --crate-name hansard_domain "*" --test "*) set -- "$@" -C opt-level=s ;;
*" --test "*) set -- "$@" -C opt-level=0 ;;
esac
exec ${NEXT_RUSTC_WRAPPER:+"$NEXT_RUSTC_WRAPPER"} "$@"
