#!/usr/bin/env bash
# Starts Chromium for the tests. Set CHROMIUM to use a browser that is not on the PATH.
set -euo pipefail

# Each window preloads the pages of its address bar, which costs more CPU time than loading the web client.
features=WebUIOmniboxPopup,WebUIOmniboxAimPopup
# Chromium reads only the last --disable-features, so include those that Playwright passes.
for argument in "$@"; do
    [[ $argument != --disable-features=* ]] || features+=,${argument#*=}
done
# Emulating a GPU costs more than drawing without one.
exec "${CHROMIUM:-chromium}" "$@" --disable-gpu "--disable-features=$features"
