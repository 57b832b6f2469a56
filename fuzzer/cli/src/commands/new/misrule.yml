# On each commit: replay the corpus and search for a minute. Every night: search for five more hours.
name: misrule
on:
  push:
  pull_request:
  workflow_dispatch:
  schedule:
    - cron: "17 1 * * *"
permissions:
  contents: read
env:
  TARGET: "@name@"
jobs:
  commit:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      # @fetch@
      - uses: Swatinem/rust-cache@v2
      - run: cargo build --release
      - name: Replay the corpus
        run: cargo run --release -- regress --junit junit.xml
      - name: Search for a minute
        run: cargo run --release -- fuzz "$TARGET" --time 60s --seed "$(git rev-parse HEAD)"
      - uses: actions/upload-artifact@v6
        if: ${{ !cancelled() }}
        with:
          name: misrule
          path: |
            junit.xml
            runs/
  nightly:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 355
    steps:
      - uses: actions/checkout@v6
      # @fetch@
      - uses: Swatinem/rust-cache@v2
      - run: cargo build --release
      # Another program or corpus starts a new campaign.
      - uses: actions/cache/restore@v5
        with:
          path: |
            campaign
            nights
          key: campaign-${{ hashFiles('target/release/@name@', 'corpus/**') }}-${{ github.run_id }}
          restore-keys: campaign-${{ hashFiles('target/release/@name@', 'corpus/**') }}-
      - name: Start or resume the campaign
        run: |
          # --time counts all nights of a campaign.
          echo "$GITHUB_RUN_ID" >> nights
          time=$((5 * $(wc -l < nights)))h
          if [ ! -e campaign ]; then
            cargo run --release -- fuzz "$TARGET" --time "$time" --stop-after 0 --out campaign
          else
            cargo run --release -- fuzz --time "$time" --resume campaign
          fi
      - uses: actions/cache/save@v5
        if: ${{ !cancelled() }}
        with:
          path: |
            campaign
            nights
          key: campaign-${{ hashFiles('target/release/@name@', 'corpus/**') }}-${{ github.run_id }}
      - uses: actions/upload-artifact@v6
        if: ${{ !cancelled() }}
        with:
          name: failures
          path: campaign/failures/
