name: lockstep
on: [push, pull_request]
jobs:
  faults:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    env:
      # Without a server, tests fail instead of being skipped.
      LOCKSTEP_REQUIRE_NATS: '1'
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 22 }
      - run: npm ci
      - run: npx lockstep run lockstep.yaml --out-dir lockstep-out/run
      - run: npx lockstep sweep lockstep.yaml --seeds 50 --out-dir lockstep-out/sweep
      - run: npx vitest run lockstep.test.ts
      - run: npx lockstep nats install
      - run: npx vitest run lockstep-service.test.ts
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: lockstep
          # .lockstep has the reports of failed tests.
          path: |
            lockstep-out
            .lockstep
          include-hidden-files: true
