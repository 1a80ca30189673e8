// Error replies of the stream commands and options that Redis has had since 7.4, in its words.

export const streamErrors = {
  idCountNotPositive: "ERR Number of IDs must be a positive integer",
  idCountTooHigh: "ERR The `numids` parameter must match the number of arguments",
  idsMissing: "ERR IDS option is required",
  releaseModeUnknown: "ERR mode must be SILENT, FAIL, or FATAL",
  releaseCountNotPositive: "ERR numids must be a positive integer",
  releaseCountTooHigh: "ERR number of IDs doesn't match numids",
  releaseIdsMissing: "ERR syntax error, expected IDS keyword",
  retryCountNegative: "ERR Invalid RETRYCOUNT value, must be >= 0",
  claimWithoutGroup: "ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.",
  claimIdleNotAnInteger: "ERR min-idle-time is not an integer or out of range",
  claimIdleNegative: "ERR min-idle-time must be a positive integer",
  lastEntryInGroup:
    "ERR The + ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The + ID would just return an empty result set.",
  idempotencyTwice: "ERR syntax error, IDMP/IDMPAUTO specified multiple times",
  idempotencyWithId: "ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs",
  idempotencyMessageEmpty: "ERR syntax error, IDMP requires a non-empty idempotent ID",
  producerEmpty: "ERR producer ID must be non-empty",
  messageEmpty: "ERR idempotent ID must be non-empty",
  noSuchEntry: "ERR No such message in stream",
  messageOfOtherEntry: "ERR IID already exists for this producer with a different stream ID",
  parameterMissing: "ERR At least one parameter must be specified",
} as const;

export const streamErrorFor = {
  releaseOptionUnknown: (option: string): string =>
    `ERR Unrecognized XNACK option '${option.split("\0", 1)[0]}'`,
  idempotencyProducerEmpty: (option: string): string =>
    `ERR syntax error, ${option} requires a non-empty producer ID`,
  parameterTwice: (name: string): string => `ERR ${name} specified multiple times`,
  parameterOutOfRange: (name: string, max: number, unit: string): string =>
    `ERR ${name} must be between 1 and ${max} ${unit}`,
} as const;
