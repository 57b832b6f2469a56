# On each commit: replay the corpus, and search for a minute for what the change has broken.
# Every night: search for 30 minutes, from last night's coverage. Raise `--time` and the limits below if you
# can: a private repository pays for each minute beyond its allowance.
name: misrule
on:
  push:
  pull_request:
  workflow_dispatch:
  schedule:
    - cron: "17 1 * * *"
permissions:
  contents: read
jobs:
  commit:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      # To upgrade misrule, change the key and the version below, in both jobs.
      - uses: actions/cache@v6
        id: installed
        with:
          path: ~/.cargo/bin/misrule
          key: misrule-@key@
      # @install@
      # If you compile your nodes, build them in the base's directory too, and start them by a relative path.
      # Without a base, as on a new branch, every failure that the corpus lacks fails the job.
      - name: Check out the base
        continue-on-error: true
        env:
          BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
        run: |
          git fetch --depth 1 origin "$BASE"
          git worktree add "$RUNNER_TEMP/base" "$BASE"
          test -f "$RUNNER_TEMP/base/misrule.toml"
          echo "AGAINST=$RUNNER_TEMP/base" >>"$GITHUB_ENV"
      - name: Replay the corpus
        run: misrule regress --junit junit.xml
      - name: Search for a minute
        run: misrule fuzz @campaign@ --time 60s --seed "$(git rev-parse HEAD)" --allow-known ${AGAINST:+"--against=$AGAINST"} --junit fuzz.xml
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: misrule
          path: |
            junit.xml
            fuzz.xml
            runs/
  nightly:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      # To upgrade misrule, change the key and the version below, in both jobs.
      - uses: actions/cache@v6
        id: installed
        with:
          path: ~/.cargo/bin/misrule
          key: misrule-@key@
      # @install@
      - uses: actions/cache/restore@v6
        with:
          path: coverage-corpus
          key: coverage-corpus-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: coverage-corpus-
      # The failures of earlier nights, which date tonight's.
      - uses: actions/cache/restore@v6
        with:
          path: |
            runs/*/2*/manifest.json
            runs/*/2*/failures
          key: runs-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: runs-
      - name: Search for 30 minutes
        # Before the job's own limit, so that the corpus is saved in any case.
        timeout-minutes: 40
        run: misrule fuzz @campaign@ --time 30m --stop-after 0 --corpus coverage-corpus --allow-known --keep-runs 7 --junit fuzz.xml
      - name: Minimize the coverage corpus
        if: ${{ !cancelled() }}
        continue-on-error: true
        timeout-minutes: 20
        run: misrule corpus minimize coverage-corpus
      - uses: actions/cache/save@v6
        if: ${{ always() }}
        with:
          path: coverage-corpus
          key: coverage-corpus-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/cache/save@v6
        if: ${{ always() }}
        with:
          path: |
            runs/*/2*/manifest.json
            runs/*/2*/failures
          key: runs-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v7
        if: ${{ always() }}
        with:
          name: nightly
          path: |
            fuzz.xml
            runs/*/*/*.json
            runs/*/*/report.html
            runs/*/*/failures/
            !runs/*/latest/**
