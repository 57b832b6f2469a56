#!/usr/bin/env bash
# Draws docs/assets/failure-page.png, the README's picture: the page of the README's failure. It needs Chromium.
#
#   docs/assets/failure-page.sh [PROGRAM]    PROGRAM is `misrule` by default
set -euo pipefail

program=$(realpath "$(command -v "${1:-misrule}")")
picture=$(realpath "$(dirname "$0")")/failure-page.png
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# The page prints commands with the program's name.
ln -s "$program" misrule
./misrule fuzz omnipaxos --set trim=off --seed 1 --quiet --out run >/dev/null || [ $? -eq 1 ]
pages=("$scratch"/run/failures/*/failure.html)

flags=(--headless --disable-gpu --disable-quic --no-first-run --disable-background-networking --disable-component-update --disable-sync)
[ "$(id -u)" -ne 0 ] || flags+=(--no-sandbox)
chromium "${flags[@]}" --user-data-dir="$scratch/profile" --hide-scrollbars --window-size=1320,920 --screenshot="$picture" "file://${pages[0]}"
