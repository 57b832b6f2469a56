#!/usr/bin/env bash
# SeaweedFS loses a file that it has acknowledged with `fsync=true`, and then refuses writes to its volume.
# The script checks that the index is not synced, and cuts off its last entry as a power loss may.
# It needs weed, curl, strace and ip. It exits with 0 if the bug shows.
set -euo pipefail
# The server gets a private network.
[ "${1:-}" = inside ] || exec unshare --map-root-user --net "$0" inside
ip link set lo up
data=$(mktemp -d)
trap '{ kill -9 $(jobs -p); wait; } 2>/dev/null || true; rm -r "$data"' EXIT
export TMPDIR=$data
ask=(curl --noproxy '*' --silent --max-time 20)
until_served=(--fail --retry 60 --retry-delay 1 --retry-all-errors --output /dev/null)

start() {
    weed server -dir="$data" -ip=127.0.0.1 -master.volumeSizeLimitMB=16 -volume.max=1 >/dev/null 2>&1 &
    server=$!
    "${ask[@]}" "${until_served[@]}" 127.0.0.1:8080/status
}

put() {
    "${ask[@]}" -X PUT -H 'Content-Type: application/octet-stream' -d "$2" "127.0.0.1:8080/1,$1?fsync=true"
}

start
"${ask[@]}" "${until_served[@]}" 127.0.0.1:9333/dir/assign
put 01aaaaaaaa old >/dev/null
sync "$data"/1.*
synced=$(stat --format %s "$data/1.idx")

strace --quiet=all --follow-forks --decode-fds=path --trace=fsync,fdatasync,sync,syncfs \
    --output "$data/syncs" --attach "$server" &
sleep 1
put 02bbbbbbbb precious | grep -F eTag
sleep 3
kill -9 "$server"
wait 2>/dev/null
grep -F '1.dat>' "$data/syncs"
if grep -E '1\.idx>| sync(fs)?\(' "$data/syncs"; then
    exit 1
fi
truncate --size "$synced" "$data/1.idx"

start
[ "$("${ask[@]}" 127.0.0.1:8080/1,01aaaaaaaa)" = old ]
"${ask[@]}" --head 127.0.0.1:8080/1,02bbbbbbbb | grep -F '404 Not Found'
put 03cccccccc new | grep -F 'read only'
