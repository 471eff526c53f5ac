#!/bin/sh
# Where clamd and c-icap are: prints the folder that they are unpacked in. Installing Debian's packages would start servers, and a download of signatures.
set -eu

exec "$(dirname "$0")/../../../scripts/tools.sh" scanners
