/** A scenario whose leader freezes for too long with some seeds: the second, not the first. */
export const FROZEN_LEADER = `
version: 1
name: a leader that freezes
origin: { synthetic: { messages: 200, rate: 2000 } }
faults:
  - { freeze: leader, at: 20ms, for: 400ms }
expect:
  stallAtMost: 285ms
`;
