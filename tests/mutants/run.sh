#!/bin/bash
# Checks that each planted fault fails the test that it names. See README.md, or pass --help.
cd "$(dirname "$0")/../.." || exit 1
PYTHONPATH=tests exec python3 -B -m mutants.runner "$@"
