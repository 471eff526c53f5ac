#!/bin/sh
# Checks dashboards against the types of @grafana/schema. Usage: deploy/monitoring/check_schema.sh DASHBOARD...
set -eu

folder=$("$(dirname "$0")/../../scripts/tools.sh" grafana)
scratch=$(mktemp -d "$folder/check-XXXXXX")
trap 'rm -rf "$scratch"' EXIT INT TERM
cat >"$scratch/types.ts" <<'TYPES'
import type { Dashboard } from '@grafana/schema';

// JSON has the values of enumerations, not their names.
type Written<T> = T extends string ? `${T}` : T extends number ? T : T extends object ? { [K in keyof T]: Written<T[K]> } : T;
export type Imported = Written<Dashboard>;
TYPES
at=0
for dashboard in "$@"; do
    at=$((at + 1))
    {
        echo "import type { Imported } from './types';"
        printf 'export const dashboard: Imported = '
        cat "$dashboard"
    } >"$scratch/dashboard$at.ts"
done
"$folder/node_modules/.bin/tsc" --noEmit --strict --skipLibCheck --target es2022 --module preserve --moduleResolution bundler "$scratch"/*.ts
