#!/usr/bin/env bash
# Runs the old build beside this file without the option `--workers`, which it lacks. See strategies.toml.
words=()
while [ $# -gt 0 ]; do
    if [ "$1" = --workers ]; then shift; else words+=("$1"); fi
    shift
done
exec "${0%/*}/program" "${words[@]}"
