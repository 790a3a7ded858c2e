# Each night four machines play new seeds for an hour. The kept replays come back the next night and
# are checked first.
name: lockstep farm
on:
  schedule: [{ cron: '0 2 * * *' }]
  workflow_dispatch:
jobs:
  farm:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        focus: [mixed, skips, elections, logs, openings, members, journals, snapshots, latency]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 22, cache: npm }
      - run: npm ci
      - uses: actions/cache/restore@v4
        with:
          path: farm
          key: farm-${{ matrix.focus }}-${{ github.run_id }}
          restore-keys: farm-${{ matrix.focus }}-
      - run: npx lockstep sweep --for 1h --keep farm --focus ${{ matrix.focus }}
      - uses: actions/cache/save@v4
        if: always()
        with:
          path: farm
          key: farm-${{ matrix.focus }}-${{ github.run_id }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with: { name: 'farm-${{ matrix.focus }}', path: farm }
