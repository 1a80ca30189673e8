// The error replies of HOTKEYS, which are those of Redis 8.8.

export const hotKeysErrors = {
  active: "ERR hotkey tracking session already in progress",
  notStopped: "ERR hotkey tracking session in progress, stop tracking first",
  metricsMissing: "ERR METRICS parameter is required",
  metricCountOutOfRange: "ERR METRICS count must be > 0 and <= 2",
  metricCountWrong: "ERR METRICS count does not match number of metric types provided",
  metricsUnknown: "ERR METRICS no valid metrics passed. Supported: CPU|NET",
  metricTwice: (name: string): string => `ERR METRICS ${name} defined more than once!`,
  countOutOfRange: "ERR COUNT must be between 1 and 64",
  durationOutOfRange: "ERR DURATION must be between 1 and 1000000",
  sampleOutOfRange: "ERR SAMPLE ratio must be positive",
  slotsWithoutCluster: "ERR SLOTS parameter cannot be used in non-cluster mode",
  slotsTwice: "ERR SLOTS parameter already specified",
  slotCountOutOfRange: "ERR SLOTS count must be between 1 and 16384",
  slotsMissing: "ERR not enough slot numbers provided",
  slotTwice: "ERR duplicate slot number",
  slotElsewhere: (slot: number): string => `ERR slot ${slot} not handled by this node`,
} as const;
