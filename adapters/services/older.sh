#!/bin/sh
# Builds the adapters with older releases that have public bugs, as target/services/release/NAME-older.
# A first argument replaces the release of chitchat.
set -eu
cd "$(dirname "$0")"
root=$(cd ../.. && pwd)
copy=$root/target/services/older
mkdir -p "$copy"
cp -pR Cargo.lock src tls "$copy"
# Only the tests need the newest object_store.
sed -e "s|\.\./\.\./|$root/|" -e '/^object_store/d' -e "/^chitchat =/s/=0[0-9.]*/=${1:-0.10.0}/" \
    -e '/^fjall =/s/=3[0-9.]*"/=3.1.4"\nlsm-tree = "=3.1.4"/' -e '/^slatedb =/s/=0[0-9.]*/=0.13.1/' \
    -e '/^quinn =/s/=0[0-9.]*/=0.11.1/' -e '/^quinn =/a quinn-proto = { version = "=0.11.2", default-features = false }' \
    Cargo.toml >"$copy/Cargo.toml"
# Other names keep the programs apart from those with the newest releases.
rm -r "$copy"/src/bin/races* "$copy/src/races"
for name in chitchat fjall quinn slatedb; do
    mv "$copy/src/bin/$name.rs" "$copy/src/bin/$name-older.rs"
done
MISRULE_PREEMPT=fjall,lsm_tree,fjall_older cargo build --manifest-path "$copy/Cargo.toml" --release \
    --features older --keep-going
