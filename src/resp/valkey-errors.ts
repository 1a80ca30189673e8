// Error replies of the administration commands and options that come from Valkey, in its words.

export const valkeyErrors = {
  noSuchScript: "NOSCRIPT No matching script.",
  commandLogTypeUnknown: "ERR type should be one of the following: slow, large-request, large-reply",
  clusterCursorInvalid: "ERR Invalid cursor",
  clusterCursorOfOtherSlot: "ERR Cursor slot mismatch with SLOT argument",
  slotOptionTwice: "ERR SLOT option can only be specified once",
  slotMetricUnknown: "ERR Unrecognized sort metric for ORDERBY.",
  slotLimitOutOfRange: "ERR Limit has to lie in between 1 and 16384 (maximum number of slots).",
  slotFilterTwice: "ERR Multiple filters of the same type are disallowed.",
} as const;

export const valkeyErrorFor = {
  typeUnknown: (name: string): string => `ERR unknown type name '${name}'`,
  slotsReversed: (first: number, last: number): string =>
    `ERR Start slot number ${first} is greater than end slot number ${last}`,
  filterNotAnInteger: (name: string): string => `ERR ${name} is not an integer or out of range`,
  filterNotPositive: (name: string): string => `ERR ${name} should be greater than 0`,
  filterDatabaseOutOfRange: (name: string, last: number): string =>
    `ERR ${name} number should be between 0 and ${last}`,
  filterLettersUnknown: (what: string, filter: string, letters: string): string =>
    `ERR Unknown ${what} found in the ${filter} filter: ${letters}`,
} as const;
