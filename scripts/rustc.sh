#!/usr/bin/env bash
# Cargo's RUSTC_WRAPPER for the local build. It compiles test programs without optimisation, which a cargo profile
# cannot express. The libraries that they link stay optimised.
case " $* " in
*" --test "*) set -- "$@" -C opt-level=0 ;;
esac
exec ${NEXT_RUSTC_WRAPPER:+"$NEXT_RUSTC_WRAPPER"} "$@"
