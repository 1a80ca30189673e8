// The catalogue of error replies: the error texts that a client can get from vlot, each once. (Not here are those that
// say why an option was not set: they follow from the option table, in `config/`. The parser's stand with its limits.)
// Texts are without the leading dash, ready for `Reply.error`, and where Redis has the error they are those of Redis 7.2
// to the byte; those about Raft are RedisRaft's, so that scripts written for it go on working.
//
// Constants are in `errors`, one row each; a text with something to fill in is a function of `errorFor`. What is filled in
// may hold any byte: `Reply.error` turns CR and LF into spaces, as Redis does. This file knows no command and no state.
//
// docs/reference/errors.md is generated from all catalogues of this folder, with the `Manual:` comments above their rows.

import { humanBytes } from "../base/numbers/human-bytes.ts";
import { raftErrors } from "./raft-errors.ts";

export const errors = {
  // ---- arguments
  syntax: "ERR syntax error",
  notAnInteger: "ERR value is not an integer or out of range",
  notAFloat: "ERR value is not a valid float",
  invalidCursor: "ERR invalid cursor",
  outOfRange: "ERR value is out of range",
  notFinite: "ERR value is NaN or Infinity",
  notPositive: "ERR value is out of range, must be positive",
  keyCountNotPositive: "ERR numkeys should be greater than 0",
  countNotPositive: "ERR count should be greater than 0",
  limitNegative: "ERR LIMIT can't be negative",

  // ---- keys and databases
  wrongType: "WRONGTYPE Operation against a key holding the wrong kind of value",
  noSuchKey: "ERR no such key",
  sameObject: "ERR source and destination objects are the same",
  databaseOutOfRange: "ERR DB index is out of range",
  firstDatabaseInvalid: "ERR invalid first DB index",
  secondDatabaseInvalid: "ERR invalid second DB index",
  expireNxConflict: "ERR NX and XX, GT or LT options at the same time are not compatible",
  expireGtLtConflict: "ERR GT and LT options at the same time are not compatible",
  objectNoIdleTime:
    "ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.",
  objectNoFrequency:
    "ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.",

  // ---- strings, counters and bits
  incrementOverflow: "ERR increment or decrement would overflow",
  decrementOverflow: "ERR decrement would overflow",
  incrementNotFinite: "ERR increment would produce NaN or Infinity",
  stringTooLong: "ERR string exceeds maximum allowed size (proto-max-bulk-len)",
  // Manual: See [limits](limits.md#data).
  collectionTooLarge: "ERR collection exceeds maximum allowed size",
  offsetOutOfRange: "ERR offset is out of range",
  lcsNotStrings: "ERR The specified keys must contain string values",
  lcsLengthAndIndexes: "ERR If you want both the length and indexes, please just use IDX.",
  lcsTooMuchMemory: "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len",
  lcsNoMemory: "ERR Insufficient memory, failed allocating transient memory for LCS",

  // ---- bitmaps
  bitOffsetInvalid: "ERR bit offset is not an integer or out of range",
  bitInvalid: "ERR bit is not an integer or out of range",
  bitArgumentInvalid: "ERR The bit argument must be 1 or 0.",
  bitopNotSources: "ERR BITOP NOT must be called with a single source key.",
  bitfieldTypeInvalid:
    "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.",
  bitfieldOverflowInvalid: "ERR Invalid OVERFLOW type specified",
  bitfieldReadOnly: "ERR BITFIELD_RO only supports the GET subcommand",

  // ---- HyperLogLogs
  hllInvalid: "WRONGTYPE Key is not a valid HyperLogLog string value.",
  hllCorrupt: "INVALIDOBJ Corrupted HLL object detected",
  hllNoSuchKey: "ERR The specified key does not exist",
  hllNotSparse: "ERR HLL encoding is not sparse",

  // ---- hashes
  hashValueNotAnInteger: "ERR hash value is not an integer",
  hashValueNotAFloat: "ERR hash value is not a float",
  fieldExpiryNegative: "ERR invalid expire time, must be >= 0",
  fieldsMissing: "ERR Mandatory argument FIELDS is missing or not at the right position",
  fieldCountZero: "ERR Parameter `numFields` should be greater than 0",
  fieldCountNotPositive: "ERR Number of fields must be a positive integer",
  fieldCountOther: "ERR The `numfields` parameter must match the number of arguments",

  // ---- lists
  indexOutOfRange: "ERR index out of range",
  rankZero:
    "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list",
  matchCountNegative: "ERR COUNT can't be negative",
  lookedMaxNegative: "ERR MAXLEN can't be negative",

  // ---- sets
  keyCountTooHigh: "ERR Number of keys can't be greater than number of args",

  // ---- SORT
  sortScoreInvalid: "ERR One or more scores can't be converted into double",

  // ---- sorted sets
  scoreNotANumber: "ERR resulting score is not a number (NaN)",
  addNxXxConflict: "ERR XX and NX options at the same time are not compatible",
  addGtLtNxConflict: "ERR GT, LT, and/or NX options at the same time are not compatible",
  addIncrementsOne: "ERR INCR option supports a single increment-element pair",
  scoreRangeInvalid: "ERR min or max is not a float",
  textRangeInvalid: "ERR min or max not valid string range item",
  rankRangeLimit: "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX",
  textRangeScores: "ERR syntax error, WITHSCORES not supported in combination with BYLEX",
  weightNotAFloat: "ERR weight value is not a float",

  // ---- DUMP and RESTORE
  busyKey: "BUSYKEY Target key name already exists.",
  restoreTtlInvalid: "ERR Invalid TTL value, must be >= 0",
  restoreIdleTimeInvalid: "ERR Invalid IDLETIME value, must be >= 0",
  restoreFrequencyInvalid: "ERR Invalid FREQ value, must be >= 0 and <= 255",
  payloadNotIntact: "ERR DUMP payload version or checksum are wrong",
  badDataFormat: "ERR Bad data format",

  // ---- positions
  unitInvalid: "ERR unsupported unit provided. please use M, KM, FT, MI",
  radiusNotANumber: "ERR need numeric radius",
  radiusNegative: "ERR radius cannot be negative",
  widthNotANumber: "ERR need numeric width",
  heightNotANumber: "ERR need numeric height",
  boxNegative: "ERR height or width cannot be negative",
  memberWithoutPosition: "ERR could not decode requested zset member",
  countNotAboveZero: "ERR COUNT must be > 0",
  anyWithoutCount: "ERR the ANY argument requires COUNT argument",

  // ---- streams
  streamIdInvalid: "ERR Invalid stream ID specified as stream command argument",
  streamRangeStartInvalid: "ERR invalid start ID for the interval",
  streamRangeEndInvalid: "ERR invalid end ID for the interval",
  streamIdZero: "ERR The ID specified in XADD must be greater than 0-0",
  streamIdTooLow: "ERR The ID specified in XADD is equal or smaller than the target stream top item",
  streamIdsExhausted: "ERR The stream has exhausted the last possible ID, unable to add more items",
  streamEntryTooLarge: "ERR Elements are too large to be stored",
  trimTwice: "ERR syntax error, MAXLEN and MINID options at the same time are not compatible",
  trimMaxLengthNegative: "ERR The MAXLEN argument must be >= 0.",
  trimLimitNegative: "ERR The LIMIT argument must be >= 0.",
  trimLimitAlone: "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy",
  trimLimitExact: "ERR syntax error, LIMIT cannot be used without the special ~ option",
  trimWithoutStrategy: "ERR syntax error, XTRIM must be called with a trimming strategy",
  lastIdBelowMaxDeletedGiven:
    "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id",
  lastIdBelowMaxDeleted: "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id",
  lastIdBelowTop: "ERR The ID specified in XSETID is smaller than the target stream top item",
  entriesAddedNegative: "ERR entries_added must be positive",
  entriesAddedBelowLength:
    "ERR The entries_added specified in XSETID is smaller than the target stream length",
  timeoutNotAFloat: "ERR timeout is not a float or out of range",
  timeoutNotAnInteger: "ERR timeout is not an integer or out of range",
  timeoutNegative: "ERR timeout is negative",
  timeoutOutOfRange: "ERR timeout is out of range",
  readGroupOnly: "ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.",
  readNoAckOnly: "ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.",
  readGroupMissing: "ERR Missing GROUP option for XREADGROUP",
  readNewestInGroup:
    "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.",
  readUndeliveredWithoutGroup:
    "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.",
  groupNeedsKey:
    "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.",
  groupExists: "BUSYGROUP Consumer Group name already exists",
  entriesReadNegative: "ERR value for ENTRIESREAD must be positive or -1",
  claimCountTooHigh: "ERR Insufficient memory, failed allocating transient memory, COUNT too high.",

  // ---- connections and permissions
  noAuth: "NOAUTH Authentication required.",
  helloNoAuth:
    "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time",
  wrongPass: "WRONGPASS invalid username-password pair or user is disabled.",
  authWithoutPassword:
    "ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?",
  helloVersionNotAnInteger: "ERR Protocol version is not an integer or out of range",
  noProto: "NOPROTO unsupported protocol version",
  // Manual: The node has `maxclients` clients.
  maxClients: "ERR max number of clients reached",
  // Manual: The process has no memory for [another connection](memory.md#the-memory-of-clients).
  noMemoryForClient:
    "ERR max number of clients reached, because no memory is left. Close connections, delete keys, or add memory",
  // Manual: Set [a password](security.md#passwords).
  protectedMode:
    "DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the default user. In this mode connections are only accepted from the loopback interface. If you want to connect from external computers to Redis you may adopt one of the following solutions: 1) Just disable protected mode sending the command 'CONFIG SET protected-mode no' from the loopback interface by connecting to Redis from the same host the server is running, however MAKE SURE Redis is not publicly accessible from internet if you do so. Use CONFIG REWRITE to make this change permanent. 2) Alternatively you can just disable the protected mode by editing the Redis configuration file, and setting the protected mode option to 'no', and then restarting the server. 3) If you started the server manually just for testing, restart it with the '--protected-mode no' option. 4) Setup a an authentication password for the default user. NOTE: You only need to do one of the above things in order for the server to start accepting connections from the outside.",
  clientNameInvalid: "ERR Client names cannot contain spaces, newlines or special characters.",
  clientIdNotPositive: "ERR client-id should be greater than 0",
  clientIdInvalid: "ERR Invalid client ID",
  noSuchClient: "ERR No such client",
  monitorsOnlyWatch: "ERR Replica can't interact with the keyspace",

  // ---- clients that cache
  trackingTwoRedirects: "ERR A client can only redirect to a single other client",
  trackingNoRedirect: "ERR The client ID you want redirect to does not exist",
  trackingPrefixWithoutBroadcast: "ERR PREFIX option requires BCAST mode to be enabled",
  trackingSwitchedBroadcast:
    "ERR You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabling it with a different mode.",
  trackingBroadcastOptions: "ERR OPTIN and OPTOUT are not compatible with BCAST",
  trackingBothOptions: "ERR You can't specify both OPTIN mode and OPTOUT mode",
  trackingSwitchedOption:
    "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then re-enabling it with a different mode.",
  cachingWithoutTracking:
    "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled",
  cachingYesWithoutOptIn: "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.",
  cachingNoWithoutOptOut: "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.",
  unblockReason: "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR",
  pauseMode: "ERR CLIENT PAUSE mode must be WRITE or ALL",

  userNameInvalid: "ERR Usernames can't contain spaces or null characters",
  userNameLength: "ERR Usernames must have between 1 and 1024 bytes",
  defaultUserStays: "ERR The 'default' user cannot be removed",
  noAclFile:
    "ERR This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store users in the Redis configuration.",
  generatedPasswordBits:
    "ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096",
  noPermissionForKey: "NOPERM No permissions to access a key",
  noPermissionForChannel: "NOPERM No permissions to access a channel",
  noPermissionForDatabase: "NOPERM No permissions to access database",
  sortByNotPermitted: "ERR BY option of SORT denied due to insufficient ACL permissions.",
  sortGetNotPermitted: "ERR GET option of SORT denied due to insufficient ACL permissions.",

  // ---- transactions and waiting
  multiNested: "ERR MULTI calls can not be nested",
  execWithoutMulti: "ERR EXEC without MULTI",
  execAborted: "EXECABORT Transaction discarded because of previous errors.",
  discardWithoutMulti: "ERR DISCARD without MULTI",
  watchInsideMulti: "ERR WATCH inside MULTI is not allowed",
  notInTransaction: "ERR Command not allowed inside a transaction",
  shardSubscribeInTransaction: "ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client",
  unblocked: "UNBLOCKED client unblocked via CLIENT UNBLOCK",

  // ---- data that follow another server's
  // Manual: A [live import](import.md#live-import) is running.
  following: "READONLY The data follow those of another server: writes go there until vlot import --promote",
  // Manual: `RAFT.FOLLOW` came from another importer than the last `BEGIN`.
  followingNobody: "NOFOLLOW No live import is running, or another import process has taken over",
  importNeedsEmptyCluster: "NOTEMPTY A live import needs an empty cluster",
  followingNotPermitted: "NOPERM A live import needs a user with all permissions",

  // ---- scripts and functions
  keyCountNegative: "ERR Number of keys can't be negative",
  noScript: "NOSCRIPT No matching script. Please use EVAL.",
  noScriptRuns: "NOTBUSY No scripts in execution right now.",
  // Manual: See [scripts](differences.md#scripts).
  noScriptDebugger:
    "ERR vlot has no script debugger, because scripts run on every node: debug the script on a Redis server",
  scriptDebugMode: "ERR Use SCRIPT DEBUG YES/SYNC/NO",
  scriptFlushOption: "ERR SCRIPT FLUSH only support SYNC|ASYNC option",
  scriptLineInvalid: "ERR Invalid script shebang",
  scriptEngineInvalid: "ERR Invalid engine in script shebang",
  scriptMayWrite: "ERR Can not execute a script with write flag using *_ro command.",
  // Manual: See [scripts](differences.md#scripts).
  scriptOverflowed: "ERR Script stopped: it needs more memory or deeper calls than a script may have",
  scriptCallOutside: "ERR redis.call can only be called inside a script invocation",
  scriptCallEmpty: "ERR Please specify at least one argument for this redis lib call",
  scriptCommandUnknown: "ERR Unknown Redis command called from script",
  scriptCommandArity: "ERR Wrong number of args calling Redis command from script",
  scriptCommandRefused: "ERR This Redis command is not allowed from script",
  scriptReadOnly: "ERR Write commands are not allowed from read-only scripts.",
  // Manual: The data exceed [`maxmemory`](memory.md#maxmemory), or [the machines are short of memory](memory.md#when-the-machines-are-full). A script on several shards also gets this text for a full disk, and any script for `tier-max-resident`.
  outOfMemory: "OOM command not allowed when used memory > 'maxmemory'.",
  // Manual: See [resident data](memory.md#resident-data).
  tierFull:
    "OOM command not allowed when the data that cannot move to disk exceed 'tier-max-resident'. vlot doctor names the largest keys",
  // Manual: See [a full disk](memory.md#a-full-disk). It refuses the commands that `maxmemory` refuses, also in transactions, scripts and imports, and any write that is larger than the space left for data.
  diskNearlyFull:
    "MISCONF The disk is nearly full, so commands that add data are refused. Delete keys or free disk space; vlot doctor names the node and the amount",
  libraryLineMissing: "ERR Missing library metadata",
  libraryLineInvalid: "ERR Invalid library metadata",
  libraryNameMissing: "ERR Library name was not given",
  libraryNameTwice: "ERR Invalid metadata value, name argument was given multiple times",
  libraryNameInvalid:
    "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least one character long",
  libraryEmpty: "ERR No functions registered",
  libraryNotFound: "ERR Library not found",
  libraryPatternMissing: "ERR library name argument was not given",
  functionNotFound: "ERR Function not found",
  functionKeyCount: "ERR Bad number of keys provided",
  functionTwice: "ERR Function already exists in the library",
  functionFlagUnknown: "ERR unknown flag given",
  functionFlushOption: "ERR FUNCTION FLUSH only supports SYNC|ASYNC option",
  functionRestorePolicy: "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.",
  functionRestoreFailed: "ERR given type is not a function",

  // ---- the server
  saveInProgress: "ERR Background save already in progress",
  protocolPushIn2: "ERR RESP2 is not supported by this command",
  protocolTypeUnknown:
    "ERR Wrong protocol type name. Please use one of the following: string|integer|double|bignum|null|array|set|map|attrib|push|verbatim|true|false",
  reloadOptions: "ERR DEBUG RELOAD takes no options in vlot: the data always comes from the Raft log",
  digestOvertaken:
    "TRYAGAIN the data changed while the digest was computed: retry when there are no writes, or use DEBUG DIGEST-VALUE",
  alwaysExpiring: "ERR active expiry cannot be disabled: all nodes free expired keys at the same log index",
  slowLogCountInvalid: "ERR count should be greater than or equal to -1",
  shutdownFailed: "ERR Errors trying to SHUTDOWN. Check logs.",
  shutdownNone: "ERR No shutdown in progress.",
  getKeysInvalidCommand: "ERR Invalid command specified",
  getKeysNoKeys: "ERR The command has no key arguments",
  getKeysInvalidCount: "ERR Invalid number of arguments specified for command",
  getKeysInvalidArguments: "ERR Invalid arguments specified for command",

  // ---- the cluster, as clients of Redis Cluster know it
  clusterDisabled: "ERR This instance has cluster support disabled",
  slotInvalid: "ERR Invalid slot",
  slotOrCountInvalid: "ERR Invalid slot or number of keys",
  nodeNotMaster: "ERR The specified node is not a master",
  forgetMyself: "ERR I tried hard but I can't forget myself...",
  forgetMaster: "ERR Can't forget my master!",
  replicateMyself: "ERR Can't replicate myself",
  replicateReplica: "ERR I can only replicate a master, not a replica.",
  failoverOfMaster: "ERR You should send CLUSTER FAILOVER to a replica",
  failoverWithoutMaster: "ERR Master is down or failed, please use CLUSTER FAILOVER FORCE",

  // ---- the cluster, as clients of Sentinel know it
  noSuchMaster: "ERR No such master with that name",
  failoverWithoutTarget: "NOGOODSLAVE No suitable replica to promote",

  // ---- replication
  // Manual: To copy a Redis, use a [live import](import.md#live-import).
  replicationRefused:
    "ERR REPLICAOF not allowed in cluster mode: use RAFT.CLUSTER JOIN to add a node to a cluster, and RAFT.NODE REMOVE to remove it",
  promotionRefused:
    "ERR REPLICAOF not allowed in cluster mode: the nodes elect their master; run FAILOVER on the master to transfer leadership",
  failoverNotAborted: "ERR FAILOVER cannot be aborted: it ends by itself within an election timeout",
  failoverTimeoutNotPositive: "ERR FAILOVER timeout must be greater than 0",
  failoverForceAlone: "ERR FAILOVER with force option requires both a timeout and target HOST and IP.",
  failoverOfReplica: "ERR FAILOVER is not valid when server is a replica.",
  failoverWithoutReplicas: "ERR FAILOVER requires connected replicas.",
  failoverTargetUnknown: "ERR FAILOVER target HOST and PORT is not a replica.",
  failoverTargetOffline: "ERR FAILOVER target replica is not online.",
  noModules: "ERR vlot loads no modules, and needs none: RedisRaft's commands are built in",

  // ---- keys for other servers
  migrateKeyNotEmpty: "ERR When using MIGRATE KEYS option, the key argument must be set to the empty string",
  migrationTooEarly: "ERR 'migrate' works once all nodes of the cluster are upgraded",
  migrationOvertaken:
    "TRYAGAIN the keys kept changing before they could be deleted here, and now exist on both servers",

  ...raftErrors,
} as const;

/** Why a command that was allowed when it was queued is not any more. */
const lostPermissions = {
  command: "no permission to execute the command or subcommand",
  key: "no permission to touch the specified keys",
  channel: "no permission to access one of the channels used as arguments",
  database: "no permission",
  pattern: "no permission",
} as const;

/** What can be wrong with a rule of ACL SETUSER. */
const ruleProblems = {
  unknownCommand: "Unknown command or category name in ACL",
  syntax: "Syntax error",
  keysAfterAll:
    "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. Try 'resetkeys' to start with an empty list of patterns",
  channelsAfterAll:
    "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. Try 'resetchannels' to start with an empty list of channels",
  unknownPassword: "The password you are trying to remove from the user does not exist",
  badHash:
    "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters",
  firstArgumentOfSubcommand: "Allowing first-arg of a subcommand is not supported",
  databaseOutOfRange: "The provided database ID is out of range",
} as const;
export type RuleProblem = keyof typeof ruleProblems;

/** How much of a name or of the arguments Redis repeats in an error. */
const quotedBytesMax = 128;

/** Texts with something to fill in. All take and give byte strings. */
export const errorFor = {
  // ---- calls of Redis commands
  /** `reason` is the text of another error. */
  transactionDiscarded: (reason: string): string => `EXECABORT Transaction discarded because of: ${reason}`,
  // Manual: The command has changed nothing. See [the memory of one operation](memory.md#the-memory-of-one-operation).
  needsMemory: (neededBytes: number, leftBytes: number): string =>
    `OOM command needs ${humanBytes(Math.ceil(neededBytes))} of memory or more, and ${humanBytes(Math.max(0, Math.floor(leftBytes)))} are left. Split it, delete keys, or add memory`,
  /** `command` in lower case; a subcommand with its parent: `client|kill`. */
  wrongArity: (command: string): string => `ERR wrong number of arguments for '${command}' command`,
  unknownCommand,
  /** `parent` as in the table; `given` as the client typed it. */
  unknownSubcommand: (parent: string, given: string): string =>
    `ERR unknown subcommand '${quoted(given)}'. Try ${parent.toUpperCase()} HELP.`,
  /** `usable` nodes of those that vote are reached, and they are no majority. */
  noSentinelQuorum: (usable: number): string =>
    `NOQUORUM ${usable} usable Sentinels. Not enough available Sentinels to reach the specified quorum for this master. Not enough available Sentinels to reach the majority and authorize a failover`,
  /** CLIENT TRACKING: a key may begin with both prefixes; the second is one that the client has already. */
  trackingPrefixTaken: (prefix: string, existing: string): string =>
    `ERR Prefix '${whole(prefix)}' overlaps with an existing prefix '${whole(existing)}'. Prefixes for a single client must not overlap.`,
  /** The same for two prefixes of one call. */
  trackingPrefixTwice: (prefix: string, other: string): string =>
    `ERR Prefix '${whole(prefix)}' overlaps with another provided prefix '${whole(other)}'. Prefixes for a single client must not overlap.`,
  /** To a client that listens to channels in RESP2; `command` as for `wrongArity`. */
  onlySubscribing: (command: string): string =>
    `ERR Can't execute '${command}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
  /** `command` in lower case. */
  invalidExpireTime: (command: string): string => `ERR invalid expire time in '${command}' command`,
  unknownPfdebugSubcommand: (name: string): string =>
    `ERR Unknown PFDEBUG subcommand '${quoted(name, name.length)}'`,
  /** PFSELFTEST; `finding` says what was wrong. */
  hllTestFailed: (finding: string): string => `ERR TESTFAILED ${finding}`,
  unsupportedOption: (option: string): string => `ERR Unsupported option ${quoted(option, option.length)}`,
  outOfRangeBetween: (min: number | bigint, max: number | bigint): string =>
    `ERR value is out of range, value must between ${min} and ${max}`,
  /** `command` in lower case. */
  noInputKey: (command: string): string => `ERR at least 1 input key is needed for '${command}' command`,
  /** In degrees, as C's printf writes them for `%f`. */
  positionInvalid: (longitude: string, latitude: string): string =>
    `ERR invalid longitude,latitude pair ${longitude},${latitude}`,
  /** `what` is what asked for a store: a command's name or an option. */
  storeWithDetails: (what: string): string =>
    `ERR ${what} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`,
  /** `options` are two keywords; `command` as the client typed it. */
  exactlyOneOf: (options: string, command: string): string =>
    `ERR exactly one of ${options} can be specified for ${command}`,
  /** `parent` and `given` as the client typed them. */
  subcommandSyntax: (parent: string, given: string): string =>
    `ERR unknown subcommand or wrong number of arguments for '${quoted(given)}'. Try ${parent.toUpperCase()} HELP.`,
  /** `command` in lower case; `symbol` stands for what is new. */
  streamsUnbalanced: (command: string, symbol: string): string =>
    `ERR Unbalanced '${command}' list of streams: for each stream key an ID or '${symbol}' must be specified.`,
  noSuchGroup: (key: string, group: string): string =>
    `NOGROUP No such consumer group '${whole(group)}' for key name '${whole(key)}'`,
  noSuchKeyOrGroup: (key: string, group: string): string =>
    `NOGROUP No such key '${whole(key)}' or consumer group '${whole(group)}'`,
  noSuchGroupToRead: (key: string, group: string): string =>
    `NOGROUP No such key '${whole(key)}' or consumer group '${whole(group)}' in XREADGROUP with GROUP option`,
  /** `argument` is `min-idle-time`, or an option with that word. */
  claimArgumentInvalid: (argument: string, command: string): string =>
    `ERR Invalid ${argument} argument for ${command}`,
  claimOptionUnknown: (option: string): string => `ERR Unrecognized XCLAIM option '${whole(option)}'`,
  /** `reason` is what the user would be told without a script. */
  scriptNotPermitted: (reason: string): string =>
    `ERR ACL failure in script: ${reason.replace(/^[A-Z]+ /, "")}`,
  /** `command` as the script wrote it. */
  blockInScript: (command: string): string =>
    `ERR ${command} command is not allowed with BLOCK option from scripts`,
  /** `reason` is Lua's. */
  scriptInvalid: (reason: string): string => `ERR Error compiling script (new function): ${reason}`,
  /** `engine` as the script names it, with `#!`. */
  scriptEngineUnknown: (engine: string): string =>
    `ERR Unexpected engine in script shebang: ${whole(engine)}`,
  scriptOptionUnknown: (option: string): string => `ERR Unknown lua shebang option: ${whole(option)}`,
  scriptFlagUnknown: (flag: string): string => `ERR Unexpected flag in script shebang: ${whole(flag)}`,
  scriptStopped: ({
    stepsMax,
    idleStepsMax,
  }: {
    readonly stepsMax: number;
    readonly idleStepsMax: number;
  }): string =>
    `ERR Script stopped after ${idleStepsMax} steps without a command, or ${stepsMax} in all: every node runs it, and it must not hold them up`,
  /** `reason` says what of the two steps has failed. */
  libraryInvalid: (reason: string): string => `ERR Error ${reason}`,
  libraryOptionUnknown: (option: string): string => `ERR Invalid metadata value given: ${whole(option)}`,
  libraryEngineUnknown: (engine: string): string => `ERR Engine '${whole(engine)}' not found`,
  libraryExists: (name: string): string => `ERR Library '${whole(name)}' already exists`,
  restoredLibraryExists: (name: string): string => `ERR Library ${whole(name)} already exists`,
  functionExists: (name: string): string => `ERR Function ${whole(name)} already exists`,
  functionLoadOption: (option: string): string => `ERR Unknown option given: ${whole(option)}`,
  /** Redis cuts no line end off this one. */
  functionListOption: (option: string): string =>
    `ERR Unknown argument ${whole(option).replace(/[\r\n]/g, " ")}`,
  helloSyntax: (option: string): string => `ERR Syntax error in HELLO option '${option}'`,
  /** `attribute` is `lib-name` or `lib-ver`. */
  clientAttributeInvalid: (attribute: string): string =>
    `ERR ${attribute} cannot contain spaces, newlines or special characters.`,
  noLatencySamples: (event: string): string => `ERR No samples available for event '${whole(event)}'`,
  unrecognizedReplicaOption: (option: string): string => `ERR Unrecognized REPLCONF option: ${option}`,
  unsupportedFilter: (option: string): string => `ERR Unsupported rdb-filter-only option: ${option}`,
  unrecognizedOption: (option: string): string => `ERR Unrecognized option '${option}'`,
  unknownClientType: (type: string): string => `ERR Unknown client type '${type}'`,
  noSuchUser: (user: string): string => `ERR No such user '${user}'`,
  userRuleInvalid: (rule: string, problem: RuleProblem): string =>
    `ERR Error in ACL SETUSER modifier '${whole(rule)}': ${ruleProblems[problem]}`,
  /** `start` is the rule with the parenthesis that nothing closes. */
  selectorUnmatched: (start: string): string =>
    `ERR Unmatched parenthesis in acl selector starting at '${whole(start)}'.`,
  unknownCategory: (category: string): string => `ERR Unknown category '${quoted(category)}'`,
  /** ACL DRYRUN. */
  userNotFound: (user: string): string => `ERR User '${whole(user)}' not found`,
  commandNotFound: (command: string): string => `ERR Command '${whole(command)}' not found`,
  /** `command` in lower case; a subcommand with its parent. */
  noPermissionForCommand: (user: string, command: string): string =>
    `NOPERM User ${user} has no permissions to run the '${command}' command`,
  permissionLost: (reason: keyof typeof lostPermissions): string =>
    `NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This command is no longer allowed for the following reason: ${lostPermissions[reason]}`,
  configUnknownOption: (name: string): string =>
    `ERR Unknown option or number of arguments for CONFIG SET - '${name}'`,

  // ---- the cluster and its log
  // Manual: See [passwords](security.md#passwords).
  passwordCutsLinks: (reason: string): string =>
    `ERR CONFIG SET failed (possibly related to argument 'requirepass') - the nodes could no longer connect to each other: ${reason}. First set the same cluster-password on every node`,
  /** The log cannot take writes; `cause` is the system's error text. The code is Redis' for an AOF that cannot. */
  // Manual: The disk has [no space even for deletions](memory.md#a-full-disk). The text has the amount to free. For `RAFT.TRANSFER_LEADER`, it is the target's disk.
  logUnwritable: (cause: string): string => `MISCONF Errors writing to the Raft log: ${cause}`,
  /** A write that some of the nodes would not understand yet; see base/version.ts. */
  // Manual: See [feature levels](upgrades.md#feature-levels).
  levelTooLow: (command: string, needed: number, level: number): string =>
    `ERR '${command}' needs feature level ${needed}, and the cluster runs at ${level} until all of its nodes are upgraded`,
  shardLevelTooLow: (rule: string, needed: number): string =>
    `ERR '${rule}' needs feature level ${needed} on all shards, and another shard runs at a lower level or has not reported its level yet`,
  /** MIGRATE: `error` is the other server's. */
  migrationRefused: (error: string): string => `ERR Target instance replied with error: ${whole(error)}`,
  /** MIGRATE has lost the other server. */
  migrationInterrupted: (at: "connecting" | "writing" | "reading"): string =>
    at === "connecting"
      ? "IOERR error or timeout connecting to the client"
      : `IOERR error or timeout ${at} to target instance`,
  /** A command of the server whose data are followed did something else here than there. */
  followedCommandFailed: (command: string, problem: string): string =>
    `ERR ${quoted(command.toUpperCase())} failed: ${problem}`,
  /** To CLUSTER commands that name a node; `name` as the client typed it. */
  unknownNode: (name: string): string => `ERR Unknown node ${whole(name)}`,
  /** Redis Cluster has `command`, and a cluster under Raft has no use for it. */
  notInRaft: (command: string, why: string): string => `ERR ${command} is not supported by vlot: ${why}`,
  /**
   * The leader is elsewhere; `host` is an IPv6 address without brackets, an IPv4 address or a name, or "" for the host that
   * the client has asked.
   */
  moved: (slot: number, host: string, port: number): string => `MOVED ${slot} ${host}:${port}`,
  /** The same for clients that know no clusters; by this code many of them look for the master anew. `leader` is its address. */
  answeredElsewhere: (leader: string): string =>
    `READONLY This replica leaves all commands to its master, ${leader}; see follower-mode`,
  /** RAFT.CONFIG SET, as in RedisRaft's own command of 2020; `reason` is the option table's. */
  raftParameterUnknown: (name: string): string => `ERR invalid parameter '${name}'`,
  raftParameterFixed: (name: string): string => `ERR '${name}' only supported at load time`,
  raftParameterInvalid: (name: string, reason: string): string => `ERR invalid '${name}' value: ${reason}`,
  /** RAFT.CONFIG RESET of an option that is not the cluster's. */
  raftParameterOfNode: (name: string): string =>
    `ERR '${name}' is a per-node option: there is no cluster-wide value to reset`,
  /** RAFT.CLUSTER INIT and JOIN where others have data; `finding` says where, and what to do. */
  // Manual: `RAFT.CLUSTER` has found data in the parent or a child of `dir`: see [the wrong directory](membership.md#the-wrong-directory).
  dataNearby: (finding: string): string => `ERR ${finding}`,
  /** RAFT.NODE ADD with the address of a member. */
  addressInUse: (nodeId: number): string =>
    `ERR node ${nodeId} has this address: remove it first (RAFT.NODE REMOVE ${nodeId})`,
  /** The same while that member is silent, but was heard of just now. */
  // Manual: That member has been silent for less than two election timeouts.
  addressInDoubt: (nodeId: number): string =>
    `TRYAGAIN node ${nodeId} has this address and was recently active: if that node is gone, retry`,
  /** RAFT.NODE MOVE to where another member answers. */
  moveInDoubt: (nodeId: number): string =>
    `TRYAGAIN the leader has no link to node ${nodeId} at this address yet`,
  nodeElsewhere: (nodeId: number): string => `ERR node ${nodeId} is still running at its own address`,
  addressTaken: (nodeId: number): string => `ERR node ${nodeId} answers at this address`,
  /** Instead of `clusterDown`, to a node that wants to join. */
  noMajority: (here: number, voters: number): string =>
    `CLUSTERDOWN No raft leader: ${here} of ${voters} voting nodes can be reached, and adding or replacing a node needs ${Math.floor(voters / 2) + 1}`,
  /** To whoever would remove or replace a voter without which nothing could be committed. */
  nodeNeeded: (nodeId: number, here: number, voters: number): string =>
    `TRYAGAIN node ${nodeId} is needed: only ${here} of the ${voters} remaining voting nodes can be reached, which is not a majority. Restart the unreachable nodes, or remove them first`,
  // Manual: The node is a learner or a witness, its disk is full, or it has granted the leader a read lease.
  electionFailed: (reason: string): string => `ERR failed to start an election: ${reason}`,
  /** `text` is one of the parser's, such as `too big inline request`. */
  protocol: (text: string): string => `ERR Protocol error: ${text}`,
} as const;

/** `args[0]` is the unknown command itself. Redis cuts the name, and all its arguments together, after 128 bytes. */
function unknownCommand(args: readonly string[]): string {
  let shown = "";
  for (let index = 1; index < args.length && shown.length < quotedBytesMax; index++) {
    shown += `'${quoted(args[index] ?? "", quotedBytesMax - shown.length)}' `;
  }
  return `ERR unknown command '${quoted(args[0] ?? "")}', with args beginning with: ${shown}`;
}

/** The part that Redis' `%.*s` prints: up to the first zero byte, and at most `bytesMax`. */
function quoted(text: string, bytesMax: number = quotedBytesMax): string {
  const zero = text.indexOf("\0");
  return text.slice(0, zero < 0 ? bytesMax : Math.min(zero, bytesMax));
}

/** What Redis' `%s` prints. */
function whole(text: string): string {
  return quoted(text, text.length);
}
