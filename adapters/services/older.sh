#!/bin/sh
# Builds the adapters with older releases that have public bugs, as target/services/release/NAME-older.
# A first argument replaces the release of chitchat.
set -eu
cd "$(dirname "$0")"
root=$(cd ../.. && pwd)
copy=$root/target/services/older
mkdir -p "$copy"
cp -pR Cargo.lock src tls "$copy"
# Only the tests need the newest object_store, and only four adapters have an older release.
sed -e "s|\.\./\.\./|$root/|" -e '/^\(object_store\|canopydb\|rumqtt\)/d' -e '/^\(chitchat\|fjall\|quinn\|slatedb\) =/s/"=[0-9.]*"/"*"/' \
    Cargo.toml >"$copy/Cargo.toml"
# Some of these releases are yanked, so a manifest cannot ask for them.
for release in slatedb@0.13.1 "chitchat@${1:-0.10.0}" fjall@3.1.4 lsm-tree@3.1.4 quinn@0.11.1 quinn-proto@0.11.2; do
    cargo update --quiet --manifest-path "$copy/Cargo.toml" "${release%@*}" --precise "${release#*@}"
done
# Other names keep the programs apart from those with the newest releases.
rm -r "$copy"/src/bin/races* "$copy/src/races" "$copy/src/bin/canopydb.rs" "$copy/src/bin/rumqttd.rs"
for name in chitchat fjall quinn slatedb; do
    mv "$copy/src/bin/$name.rs" "$copy/src/bin/$name-older.rs"
done
MISRULE_PREEMPT=fjall,lsm_tree,fjall_older cargo build --manifest-path "$copy/Cargo.toml" --release \
    --features older --keep-going
