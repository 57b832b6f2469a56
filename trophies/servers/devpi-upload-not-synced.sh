#!/usr/bin/env bash
# After a power loss, devpi-server serves an empty file for an upload that it has acknowledged.
# The script checks that the database is synced and the file is not, and empties the file as a power loss may.
# It needs devpi-server from PyPI, curl, strace and ip. It exits with 0 if the bug shows.
set -euo pipefail
# The server gets a private network.
[ "${1:-}" = inside ] || exec unshare --map-root-user --net "$0" inside
ip link set lo up
data=$(mktemp -d)
trap '{ kill -9 $(jobs -p); wait; } 2>/dev/null || true; rm -r "$data"' EXIT
cd "$data"
ask=(curl --noproxy '*' --silent --fail --user root: --header 'Accept: application/json')
index=127.0.0.1:3141/root/releases

start() {
    devpi-server --serverdir server --host 127.0.0.1 >/dev/null 2>&1 &
    server=$!
    "${ask[@]}" --retry 60 --retry-delay 1 --retry-all-errors --output /dev/null 127.0.0.1:3141/+api
}

upload() {
    "${ask[@]}" --output /dev/null --write-out '%{http_code}\n' -F :action=file_upload -F name=hello -F version=1.0 \
        -F content=@hello-1.0.tar.gz "$index/"
}

devpi-init --serverdir server --no-root-pypi >/dev/null 2>&1
start
"${ask[@]}" --output /dev/null -X PUT --json '{"volatile": false, "bases": []}' "$index"
echo precious >hello-1.0.tar.gz
sync --file-system .

strace --quiet=all --follow-forks --decode-fds=path --trace=fsync,fdatasync,sync,syncfs --output syncs --attach "$server" &
sleep 1
upload
sleep 3
kill -9 "$server"
wait 2>/dev/null
grep -m 1 -F .sqlite syncs
if grep -E '\+files| sync(fs)?\(' syncs; then
    exit 1
fi
file=$(cd server/+files && find root -name hello-1.0.tar.gz)
truncate --size 0 "server/+files/$file"

start
"${ask[@]}" "$index/hello" | grep -F -m 1 "$(sha256sum <hello-1.0.tar.gz | cut -c -64)"
curl --noproxy '*' --silent --write-out '%{http_code}, %{size_download} bytes\n' "127.0.0.1:3141/$file" | grep -Fx '200, 0 bytes'
