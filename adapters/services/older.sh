#!/bin/sh
# Builds the adapters with older releases that have public bugs, as target/services/release/NAME-older.
# Arguments such as `quinn@0.11.0 quinn-proto@0.11.1` name other releases. slatedb is then left out, since its client
# restricts those of quinn.
set -eu
cd "$(dirname "$0")"
root=$(cd ../.. && pwd)
copy=$root/target/services/older
names="chitchat fjall quinn"
releases="chitchat@0.10.0 fjall@3.1.4 lsm-tree@3.1.4 quinn@0.11.1 quinn-proto@0.11.2"
# Only the tests need the newest object_store.
unused='object_store\|rumqtt'
if [ $# -eq 0 ]; then
    names="slatedb $names"
    releases="slatedb@0.13.1 $releases"
else
    unused="$unused\\|slatedb"
fi
rm -rf "$copy/src"
mkdir -p "$copy/src/bin"
cp -pR Cargo.lock tls "$copy"
# Other names keep the programs apart from those with the newest releases.
for name in $names; do
    cp -p "src/bin/$name.rs" "$copy/src/bin/$name-older.rs"
done
sed -e "s|\.\./\.\./|$root/|" -e "/^\($unused\)/d" -e '/^\(chitchat\|fjall\|quinn\|slatedb\) =/s/"=[0-9.]*"/"*"/' \
    Cargo.toml >"$copy/Cargo.toml"
# Some of these releases are yanked, so a manifest cannot ask for them.
for release in $releases "$@"; do
    cargo update --quiet --manifest-path "$copy/Cargo.toml" "${release%@*}" --precise "${release#*@}"
done
MISRULE_PREEMPT=fjall,lsm_tree,fjall_older cargo build --manifest-path "$copy/Cargo.toml" --release \
    --features older --keep-going
