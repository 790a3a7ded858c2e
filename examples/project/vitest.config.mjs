// A test does not import its service, so watch mode has to be told which files belong to it.
export default {
  test: {
    watchTriggerPatterns: [
      { pattern: /lockstep-service\.mjs$/, testsToRun: () => 'lockstep-service.test.ts' },
    ],
  },
};
