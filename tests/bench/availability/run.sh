#!/usr/bin/env bash
# run.sh [--trials N] [--jobs N] [--no-serf] [--json FILE] [--logs FOLDER] [--list] [EVENT...]:
# Measures failed requests, wrong routes and recovery times during ordinary events in small clusters
# (tests/bench/results.md).
#
# Requires root. Builds the release programs unless MUSTERD and MUSTER name others. Exits with 1 if a target is missed,
# a trial cannot be completed, or the machine was too busy.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
source "$root/tests/bench/prepare_trials.sh"
prepare_trials availability "$@"
exec python3 -m availability "$@"
