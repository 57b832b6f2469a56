#!/usr/bin/env bash
# MinIO loses an object when a client gives up on overwriting it while one of four nodes is paused.
# It needs minio, curl and ip. It exits with 0 if the bug shows.
set -euo pipefail
# The cluster gets a private network. In a container, MinIO refuses peers at localhost.
[ "${1:-}" = inside ] || exec unshare --map-root-user --net "$0" inside
ip link set lo up
ip address add 10.0.0.1/32 dev lo
export MINIO_UPDATE=off MINIO_CALLHOME_ENABLE=off MINIO_BROWSER=off MINIO_CI_CD=on
data=$(mktemp -d)
servers=()
trap '{ kill -9 "${servers[@]}"; wait; } 2>/dev/null; rm -r "$data"' EXIT

ask() {
    curl --silent --noproxy '*' --max-time 5 --aws-sigv4 aws:amz:us-east-1:s3 --user minioadmin:minioadmin \
        --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "http://10.0.0.1:19001/$1" "${@:2}"
}

disks=()
for node in 1 2 3 4; do
    disks+=("http://10.0.0.1:1900$node$data/$node")
done
for node in 1 2 3 4; do
    HOME=$data minio server --address "10.0.0.1:1900$node" "${disks[@]}" >/dev/null 2>&1 &
    servers+=($!)
done
ask test --fail -X PUT --retry 30 --retry-delay 1 --retry-all-errors
# The first node serves before it has connected to all others.
sleep 15
keys='test/key[1-8]'
ask "$keys" --fail -X PUT --data 1
[ "$(ask "$keys")" = 11111111 ]

kill -STOP "${servers[3]}"
ask "$keys" --parallel --parallel-immediate --no-progress-meter -X PUT --data 2 || echo "the client has given up"
sleep 1
kill -CONT "${servers[3]}"
sleep 5
ask "$keys" | grep -o NoSuchKey
