// Error replies of the JSON commands, with Redis' texts.

export const jsonErrors = {
  noKey: "ERR could not perform this operation on a key that doesn't exist",
  wrongType: "WRONGTYPE Existing key has wrong Redis type",
  noPath: "ERR Path does not exist",
  noPathOr: (problem: string): string => `ERR Path does not exist or ${problem}`,
  wrongValue: (expected: string): string => `WRONGTYPE wrong type of path value - expected ${expected}`,
  notAtRoot: "ERR new objects must be created at the root",
  notStatic: "Err wrong static path",
  indexOutOfRange: "ERR array index out of range",
  indexOutOfBounds: "ERR index out of bounds",
  badNumber: "ERR bad input number",
  overflow: "ERR numeric overflow",
  notANumber: "ERR result is not a number",
  wrongFormat: "ERR wrong reply format",
  formatInResp2: "ERR FORMAT argument is not supported on RESP2",
  legacyFormat: "ERR Legacy paths are supported only with FORMAT STRINGS",
  badFloatType: "ERR invalid FPHA type",
  optionNotSupported: (option: string): string => `ERR the option ${option} is not supported`,
} as const;
