#!/usr/bin/env bash
# devpi-server no longer starts after it is killed inside a commit: it first opens its database read-only, so SQLite
# cannot roll back the journal.
# It needs devpi-server from PyPI, curl, strace and ip. It exits with 0 if the bug shows.
set -euo pipefail
# The server gets a private network.
[ "${1:-}" = inside ] || exec unshare --map-root-user --net "$0" inside
ip link set lo up
data=$(mktemp -d)
trap '{ kill -9 $(jobs -p); wait; } 2>/dev/null || true; rm -r "$data"' EXIT
server=(devpi-server --serverdir "$data" --host 127.0.0.1)
ask=(curl --noproxy '*' --silent --fail --user root: --output /dev/null)

devpi-init --serverdir "$data" --no-root-pypi >/dev/null 2>&1
"${server[@]}" >/dev/null 2>&1 &
"${ask[@]}" --retry 60 --retry-delay 1 --retry-all-errors 127.0.0.1:3141/+api
# A commit ends with the removal of the journal.
strace --quiet=all --follow-forks --attach $! --output /dev/null --trace-path "$data/.sqlite-journal" \
    --inject=unlink:error=EIO:signal=KILL &
sleep 2
if "${ask[@]}" -X PUT --json '{"bases": []}' 127.0.0.1:3141/root/releases; then
    exit 1
fi
wait 2>/dev/null

for _ in 1 2; do
    { timeout 60 "${server[@]}" 2>&1 || true; } | grep -F 'attempt to write a readonly database'
done
