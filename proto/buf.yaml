# Lint and breaking-change rules; `proto/lint.sh` runs them offline.
version: v2
modules:
  - path: proto
lint:
  use:
    - STANDARD
    - COMMENTS
  ignore:
    # Published by Google, so its names and field numbers cannot be changed.
    - proto/google
breaking:
  use:
    - FILE
  ignore:
    - proto/google
