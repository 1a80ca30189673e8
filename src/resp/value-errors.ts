// Error replies of the commands and options for strings, hashes, bitmaps and positions that came with Redis 8 and Valkey 9.

export const valueErrors = {
  digestLength: "ERR must be exactly 16 hexadecimal characters",
  comparisonNeedsString: "ERR Key should be of string type if conditions are specified",
  comparisonUnknown: "ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE",
  keyCountInvalid: "ERR invalid numkeys value",
  pairsMissing: "ERR wrong number of key-value pairs",

  notAnInteger: (what: string): string => `ERR ${what} is not an integer or out of range`,
  notAFloat: (what: string): string => `ERR ${what} is not a valid float`,
  zeroRate: "ERR zero rates are not supported",
  boundsReversed: "ERR LBOUND can't be greater than UBOUND",
  enxWithoutExpiry: "ERR ENX flag requires an expiration",
  incrementInfinite: "ERR BYFLOAT increment cannot be Infinity",
  valueInfinite: "ERR value cannot be Infinity",
  appliedOverflow: "ERR applied increment would overflow",
  appliedInfinite: "ERR applied increment would be Infinity",

  /** Line ends in the argument become spaces, and it ends at a zero byte. */
  unknownArgument: (word: string): string =>
    `ERR unknown argument: ${(word.split("\0", 1)[0] ?? "").replace(/[\r\n]+$/, "").replace(/[\r\n]/g, " ")}`,
  fieldsTwice: "ERR FIELDS keyword specified multiple times",
  fieldsMissing: "ERR missing FIELDS argument",
  fieldsCutShort: "ERR FIELDS requires at least numfields and one field argument",
  fieldCountInvalid: "ERR invalid number of fields",
  fieldsTooFew: "ERR wrong number of arguments",
  expiryMissing: "ERR missing expire time",
  expiryTwice: (last: string): string =>
    `ERR Only one of EX, PX, EXAT, PXAT or ${last} arguments can be specified`,
  fieldConditionTwice: "ERR Only one of FXX or FNX arguments can be specified",
  expiryConditionTwice: "ERR Multiple condition flags specified",

  bitopTooFewSources: (operation: string): string =>
    `ERR BITOP ${operation} must be called with at least two source keys.`,
  scanOptionMisplaced: (option: string, command: string): string =>
    `ERR ${option} option can only be used in ${command}`,
  vertexCountInvalid: "ERR invalid number of vertices",
  verticesTooFew: "ERR GEOSEARCH BYPOLYGON must have at least 3 vertices",
} as const;
