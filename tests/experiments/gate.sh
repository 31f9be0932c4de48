#!/bin/bash
# gate.sh: checks that the simulator reproduces the Lifeguard paper's results for SWIM (Lifeguard
# disabled) and for Lifeguard. The medians of a few runs must be within 5% of the published ones.
# Otherwise the simulator's figures in README.md cannot be trusted. The last line is
# `N passed, N failed`.
set -u
cd "$(dirname "$0")/../.." || exit 1
figures=$(mktemp "${TMPDIR:-/tmp}/muster-gate.XXXXXX")
trap 'rm -f "$figures"' EXIT
if ! bash tests/experiments/run.sh threshold --row SWIM --row Lifeguard --every 5 \
    --jobs "$(nproc)" --json "$figures"; then
    echo "0 passed, 1 failed"
    exit 1
fi
python3 - "$figures" <<'PYTHON'
import json
import sys

failed = 0
rows = json.load(open(sys.argv[1]))["rows"]
for row in rows:
    for figure in "1st med", "full med":
        measured, published = row["measured"][figure], row["published"][figure]
        near = abs(measured / published - 1) <= 0.05
        failed += not near
        print(f"{'ok' if near else 'FAILED'}: {row['row']}, {figure}: {measured:.2f} s, "
              f"published {published:.2f} s")
print(f"{2 * len(rows) - failed} passed, {failed} failed")
sys.exit(failed != 0)
PYTHON
