// Error replies of the time series commands. Those in `seriesErrors` have RedisTimeSeries' texts, some of which have no code.

import { BudgetError, CommandError } from "../../base/budget.ts";
import { errors } from "../../resp/errors.ts";
import { rulesMax } from "../../values/time-series/rule.ts";
import { timeMax } from "../../values/time-series/samples.ts";

/** Ends the command with an error reply. It must not have changed anything or begun its reply. */
export function refuse(text: string): never {
  throw new CommandError(text);
}

/** As `refuse`, for an error that Redis would not give. It also stops the transaction or script that the command is in. */
export function refuseAtLimit(text: string): never {
  throw new BudgetError(text);
}

export const seriesErrors = {
  noKey: "ERR TSDB: the key does not exist",
  exists: "ERR TSDB: key already exists",
  wrongType: `ERR ${errors.wrongType}`,
  notSeries: "ERR TSDB: the key is not a TSDB key",

  labels: "ERR TSDB: Couldn't parse LABELS",
  retention: "ERR TSDB: Couldn't parse RETENTION",
  negativeRetention: "TSDB: Couldn't parse RETENTION",
  chunkSize: "ERR TSDB: Couldn't parse CHUNK_SIZE",
  chunkSizeRange: "ERR TSDB: CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]",
  encoding: "ERR TSDB: unknown ENCODING parameter",
  noPolicy: "ERR TSDB: Couldn't parse DUPLICATE_POLICY",
  policy: "ERR TSDB: Unknown DUPLICATE_POLICY",
  ignore: "ERR TSDB: Couldn't parse IGNORE",
  negativeIgnore: "ERR TSDB: IGNORE arguments cannot be negative",

  value: "ERR TSDB: invalid value",
  time: "ERR TSDB: invalid timestamp",
  negativeTime: "ERR TSDB: invalid timestamp, must be a nonnegative integer",
  tooOld: "ERR TSDB: Timestamp is older than retention",
  duplicate:
    "ERR TSDB: Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, or either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM",
  increment: "ERR TSDB: invalid increase/decrease value",
  incrementTime: "TSDB: timestamp must be equal to or higher than the maximum existing timestamp",
  incrementNaN: "ERR TSDB: cannot increment/decrement NaN value",
  deletesExpired:
    "ERR TSDB: When a series has compactions, deleting samples or compaction buckets beyond the series retention period is not possible",

  ruleAlignment: "ERR TSDB: Couldn't parse alignTimestamp",
  ruleAggregations: "ERR TSDB: CREATERULE requires exactly one aggregation type",
  sameKey: "ERR TSDB: the source key and destination key should be different",
  sourceHasSource: "ERR TSDB: the source key already has a source rule",
  destinationHasRules: "ERR TSDB: the destination key already has a dst rule",
  destinationHasSource: "ERR TSDB: the destination key already has a src rule",
  noRule: "ERR TSDB: compaction rule does not exist",

  thirdArgument: "ERR TSDB: wrong 3rd argument",
  from: "ERR TSDB: wrong fromTimestamp",
  to: "ERR TSDB: wrong toTimestamp",
  noCount: "ERR TSDB: COUNT argument is missing",
  count: "ERR TSDB: Couldn't parse COUNT",
  countRange: "ERR TSDB: Invalid COUNT value",
  aggregation: "ERR TSDB: Couldn't parse AGGREGATION",
  unknownAggregation: "ERR TSDB: Unknown aggregation type",
  emptyAggregation: "ERR TSDB: Empty aggregation type in list",
  tooManyAggregations: "ERR TSDB: Too many aggregation types",
  duration: "ERR TSDB: bucketDuration must be greater than zero",
  emptyPlace: "ERR TSDB: EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag",
  bucketTimePlace: "ERR TSDB: BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag",
  bucketTime: "ERR TSDB: unknown BUCKETTIMESTAMP parameter",
  align: "ERR TSDB: unknown ALIGN parameter",
  alignAlone: "ERR TSDB: ALIGN parameter can only be used with AGGREGATION",
  alignStart: "ERR TSDB: start alignment can only be used with explicit start timestamp",
  alignEnd: "ERR TSDB: end alignment can only be used with explicit end timestamp",
  valueFilter: "ERR TSDB: FILTER_BY_VALUE one or more arguments are missing",
  min: "ERR TSDB: Couldn't parse MIN",
  max: "ERR TSDB: Couldn't parse MAX",
  timeFilter: "ERR TSDB: FILTER_BY_TS one or more arguments are missing",

  noFilter: "ERR TSDB: missing FILTER argument",
  emptyFilter: "ERR TSDB: missing labels for filter argument",
  filter: "ERR TSDB: failed parsing labels",
  noMatcher: "ERR TSDB: please provide at least one matcher",
  bothLabelOptions: "ERR TSDB: cannot accept WITHLABELS and SELECT_LABELS together",
  tooManySelected: "ERR TSDB: reached max size for SELECT_LABELS",
  noneSelected: "ERR TSDB: SELECT_LABELS should have at least 1 parameter",
  groupPlace: "ERR TSDB: GROUPBY should always come after filter",
  reducer: "ERR TSDB: Invalid reducer type",
  groupAggregations: "ERR TSDB: GROUPBY is not allowed when multiple aggregators are specified",
  unreadable:
    "NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter",
} as const;

/** For vlot's own limits. */
export const seriesLimitErrors = {
  time: `ERR TSDB: a timestamp or bucket duration is limited to ${timeMax}. Use milliseconds or microseconds`,
  rules: `ERR TSDB: a series is limited to ${rulesMax} compaction rules`,
  buckets:
    "ERR TSDB: EMPTY would return more than 1000000 empty buckets. Use larger buckets, a shorter range or COUNT",
  unwritable:
    "NOPERM TSDB: this user may not write the destination of one of the series' compaction rules. Allow that key with ACL SETUSER",
  policyAcrossSlots:
    "CROSSSLOT TSDB: the destinations of ts-compaction-policy would be in other slots than the new series. Give its key a {hash tag}, or create it with TS.CREATE",
  otherShards:
    "ERR TSDB: a query by label cannot cover several shards inside MULTI or a script. Send it on its own, or pin the database",
} as const;
