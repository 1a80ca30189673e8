// What each feature level has changed, as named rules. Code that behaves differently at an older level asks for its rule, and compares no
// numbers: `keyspace.rules` for the result of an entry, `member.rules` for what a node sends, and `rulesAt` for another node or shard.
// Level 4 is the oldest that was released, so what came up to it needs no rule.

import { featureLevel } from "./version.ts";

/** The first level at which each rule holds. */
export const ruleLevels = {
  /** Elements that were popped for a client which has gone are requeued. */
  requeuesElements: 5,
  /** Cluster-wide options are in the log. */
  sharesSettings: 5,
  /** The leader evicts keys. */
  evictsKeys: 5,
  /** The leader logs scripts with `Caller.mayRunLong`. */
  widensScriptLimits: 5,

  /** Followers grant leases. */
  grantsLeases: 6,
  /** A node takes links on which only the heartbeat thread speaks. */
  hasHeartbeatLinks: 6,

  /** Followers tell their leader how long their disks took. */
  reportsSyncTimes: 8,
  /** The leader tells a follower that a forwarded command is for another shard. */
  tellsOfOtherShards: 8,
  /** Shards gossip their users and functions. */
  sharesDefinitions: 8,

  /** `maxmemory` is in the log, and is checked when a command is applied. */
  replicatesLimits: 9,
  /** Logged commands and the calls of scripts are charged for their work. */
  limitsWork: 9,
  /** Waiter ids and random seeds are exact at any log index. */
  countsWaiters: 9,
  /** Lua's libraries have 64-bit integers where Redis has them. */
  hasLua64Bit: 9,
  /** An operator can skip a command. */
  skipsCommands: 9,
  /** The log names the user of every command. */
  logsUsers: 9,
  /** RESTORE bounds the expiry times of hash fields. */
  boundsFieldExpiry: 9,
  /** XADD and RESTORE keep a stream's deleted entries in order. */
  ordersStreamEntries: 9,
  /** The target of a slot migration takes a value in several parts. */
  takesPieceParts: 9,

  /** Logged commands have the commands and options of Redis 8 and Valkey 9. */
  hasRedis8Commands: 10,
  /** RESTORE reads their payloads. */
  readsRedis8Payloads: 10,
  /** Scripts see the version and the libraries of Redis 7.4. */
  scriptsSeeRedis74: 10,
  /** A score of -0 keeps its sign exactly where it does in Redis. */
  ordersNegativeZero: 10,
  /** Pending entries with the same delivery time keep their order. */
  ranksPendingEntries: 10,
  /** A delivery count stops at the largest 64-bit integer. */
  boundsDeliveryCount: 10,
  /** An imported trim ignores its LIMIT. */
  ignoresImportedLimit: 10,
  /** The options of streams are in the log. */
  replicatesStreamSettings: 10,
  /** Subscriber counts are replicated. */
  countsSubscribers: 10,
  /** CLIENT PAUSE pauses expiry. */
  pausesExpiry: 10,
  /** The reply to a forwarded call comes with its reads and denials. */
  reportsCalls: 10,
  /** A script that writes may call MEMORY USAGE. */
  scriptsSeeMemoryUsage: 10,
  /** A blocked command is checked against its user's permissions again when it is served. */
  checksWaiterPermissions: 10,
  /** A client that waits for a list or a sorted set is woken only when one is created. */
  wakesByType: 10,
  /** A logged SORT refuses patterns whose keys may be on other shards. */
  checksSortPatterns: 10,
  /** A script may not move keys while a database is full. */
  refusesScriptsWhenFull: 10,
  /** A shard takes a live import. */
  importsIntoShards: 10,

  /** A shard can be declared lost, and a restored one takes over its slots. */
  takesOverShards: 11,
  /** Scripts are entered, and call commands, in fewer steps (script/lua-direct.ts). */
  entersScriptsDirectly: 11,

  /** A shard runs commands on keys of several slots, and takes part in cross-shard transactions. */
  spansSlots: 12,
  /** Gossip and ACCEPT carry pinned databases. */
  pinsDatabases: 12,
  /** Large slots migrate stepwise. */
  migratesStepwise: 12,
  /** Another shard can ask what became of a write that it has forwarded. */
  tracesForwardedWrites: 12,
  /** The keys of a command within another are those of its `beforeLogging` form. */
  checksLoggedForm: 12,

  /** Redis replicas can read the replication stream. */
  hasReplicationStream: 13,
  /** There are change feeds. */
  hasFeeds: 13,
  /** A member can stay non-voting, and members have priorities as leaders. */
  hasMemberRoles: 13,

  /** There are JSON documents and search indexes. */
  hasDocuments: 14,
  /** A shard tells the others its feature level. */
  gossipsLevel: 14,

  /** WATCH notices a key that was created and removed, by a replicated record. */
  recordsRemovedKeys: 15,
  /** A logged command has a budget. */
  budgetsWrites: 15,
  /** The size of the data includes the overhead of JSON trees. */
  countsOverhead: 15,
  /** A follower answers a query for a leader whose index is incomplete, and nodes publish that they are building an index. */
  delegatesQueries: 15,
  /** The coordinator of a query tells the shards its default dialect and timeout. */
  passesQueryDefaults: 15,
  /** The number of indexes is limited by that of all their fields, and not to 256. */
  allowsManyIndexes: 15,
  /** A pipeline commits on several shards at once. */
  commitsPipelines: 15,
  /** Published messages are relayed to other shards once, and in order. */
  numbersMessages: 15,
  /** The log says whether a client takes all shards for one server. */
  logsStandaloneClients: 15,
  /** A follower says when it has routed a command without knowing of other shards, and the leader returns the command if there are some. */
  checksRouting: 15,
  /** A script's error cannot look like a request to send the script again. */
  guardsScriptErrors: 15,
  /** A shard reports exactly when its notifications for another shard have a gap. */
  reportsChangeGaps: 15,
  /** PREPARE removes keys that an older version has left in the slots. */
  removesLeftKeys: 15,
  /** The part of a transaction counts only the keys of its shard's slots. */
  countsOwnSlots: 15,
  /** A cross-shard SETRANGE or SETBIT beyond the longest string gets Redis' error. */
  refusesHugeOffsets: 15,
  /** Gossip does not change a user or function while a transaction that may change it is prepared. */
  locksDefinitions: 15,
  /** A user that was deleted and created again is another user. */
  marksUserCreation: 15,
  /** One ACL selector must allow a command on an index or feed together with its keys. */
  needsOneSelector: 15,
  /** Changing an index needs write access to its keys. */
  needsIndexWriteAccess: 15,
  /** An index can have a filter, other languages and more options, and there are synonyms and dictionaries. */
  extendsIndexes: 15,
  /** Feed entries have results, their order, their slots and marks for gaps. */
  completesFeedEntries: 15,
  /** Feeds are trimmed to their share of `maxmemory` by the size of their entries. */
  boundsFeedMemory: 15,
  /** The coordinator of a slow transaction renews its locks. */
  renewsLocks: 15,
  /** A script begins although other keys of its shard are locked, and fails if it reaches one. */
  checksLocksInScripts: 15,
  /** A script that reaches a key of another shard before its first write ends there, so that it can be run again with that key. */
  restartsScripts: 15,
  /** There are pinned prefixes, and errors name the prefix to pin. */
  pinsPrefixes: 15,
  /** PUBLISH counts the subscribers of other shards too. */
  countsRemoteSubscribers: 15,
  /** A shard without slots inherits the cluster-wide options of the others. */
  inheritsOptions: 15,
  /** A shard that is the only one again runs SWAPDB, and SORT with any pattern. */
  liftsShardLimits: 15,
  /** A feed's stream gets a last entry when its slot migrates. */
  marksMovedFeeds: 15,
  /** At the home of a transaction, a key of a fenced slot is another shard's: the migration's target may serve it already. */
  disownsFencedKeys: 15,
  /** JSON commands have the options FPHA and FORMAT, and more of RedisJSON's results and error texts. */
  followsRedisJson: 15,
  /** The target of a slot migration refuses values of the types from this level on, until it has their level. */
  checksMigratedTypes: 15,
  /** A script's first line may have the flag `allow-key-locking`. */
  ignoresKeyLockingFlag: 15,

  /** A logged command needs its user's permission when it is applied, and the log marks the node's own commands. */
  checksPermissionsWhenApplied: 16,
  /** A follower tells its leader that it is loading. */
  reportsLoading: 16,
  /** A command has twice its temporary memory for JSON documents. */
  doublesJsonMemory: 16,
  /** JSON.ARRINDEX finds 7.0 for 7 in an array without 7, unless `strict-redis-modules` is set. */
  findsEqualNumbers: 16,
  /** The coordinator of a query also tells the shards `strict-redis-modules` and `search-min-stem-len`. */
  passesStrictness: 16,
  /** A script or transaction that reaches a key which it cannot use is rolled back, and a transaction keeps its locks between its rounds. */
  rollsBackScripts: 16,
  /** A command that blocks on several shards has a place among the blocked clients of each key. */
  reservesElements: 16,
  /** A node with a tier compacts its log by checkpoints, and a follower that is behind gets a difference. */
  writesCheckpoints: 16,
  /** RAFT.PREFIXCHECK also returns the slots with the most data. */
  namesLargeSlots: 16,
  /** Every database can have search indexes. */
  indexesAllDatabases: 16,
  /** The leader writes its `ts-*` options to the log, and a slot migration replays changes under `ts-duplicate-policy`. */
  replicatesSeriesOptions: 16,

  /** A hello names its process and its cluster, and members exchange reports on their logs and clocks. */
  comparesMembers: 17,
  /** RAFT.RESET_TIME: a membership entry may have an earlier stamp than its predecessor. */
  resetsTime: 17,
  /** The log can declare keys lost whose values no member can read, and a node with corrupt values asks another member for its state. */
  losesKeys: 17,
  /** A follower tells its leader by how much the data may still grow on its disk. */
  reportsDiskSpace: 17,
  /** The log says when a command that runs others may add no data because of the disks, and its error names that cause. */
  logsDiskShortage: 17,
  /** A TS.MADD whose rules write many buckets announces one change of each destination, and their effects count as temporary memory. */
  boundsBucketWrites: 17,
  /** In a feed, the effect of a command that makes random choices is its result. */
  feedsRandomResults: 17,
  /** RESTORE takes series in the formats of RedisTimeSeries before 1.6. */
  readsOldSeries: 17,
  /** A round gets stubs for the values that it may not need, lists names in an order of their own, and tells its guesses apart. */
  sendsStubs: 17,
  /** A returnable write that takes the data over maxmemory ends its sequence, so that the later commands follow the eviction. */
  endsSequenceAtMemoryLimit: 17,
  /** Nodes take the links of gateways. */
  servesGateways: 17,
  /** The blocked commands of a user are dropped when it is deleted, so that they cannot run as a later user of that name. */
  dropsWaitersOfDeletedUsers: 17,
  /** A member can be a witness or a spare, and a shard tells the others how many witnesses it has. */
  hasWitnesses: 17,

  /** Forwarding links carry large requests and replies in parts, and limit the bytes in transit. */
  controlsFlow: 18,
  /** A gateway's ticket is valid only as long as the password for which it was issued. */
  bindsTickets: 18,
  /** A RAFT.COMMIT of a gateway names the gathered keys that its user may not write, and fails if it would change one. */
  guardsGatheredKeys: 18,
  /** Scripts join the transaction of a pipeline, whose parts are tried first (RAFT.TRY) and may run only in part. */
  triesPipelines: 18,
  /** ACL rules restrict users to databases, and a call's report has such denials. */
  restrictsDatabases: 18,
  /** Commands may have the built-in user of the cluster's token. */
  hasTokenUser: 18,
  /** RAFT.CHANGES tells a flush from missing changes, and names the forwarded write that has changed a key. */
  marksChanges: 18,
  /** A leader tells other nodes how many copies its writes have, and how much memory is left. */
  answersLeaderQuestions: 18,
  /** Followers tell their leader how much memory they have left for data. */
  reportsMemory: 18,
  /** The membership lists the nodes that were removed for `dead-member-timeout`, which may join again by themselves. */
  recordsTimedOutMembers: 18,
  /** The membership records `bootstrap-expect` until the cluster has that many voters. */
  recordsExpectedVoters: 18,

  /** Members tell each other the hash of their `requirepass`. */
  comparesPasswords: 19,
  /** Forwarded and logged commands name their user by an id, so that they cannot run as a later user of the same name. */
  identifiesUsers: 19,
  /** An entry says how much memory its commands may use, and followers report their capacity for that. */
  logsAllowance: 19,
  /** The transaction of a pipeline takes commands with keys on several shards, and scripts that publish a message. */
  widensPipelines: 19,
  /** A gateway asks the voters whether the leader still leads, and the leader answers its reads without a round of heartbeats. */
  confirmsOnGateways: 19,
  /** A leader logs a gateway's read by its cost, and holds the writes behind one that it does not log. */
  logsReadsByCost: 19,
  /** A node says that it is busy, so that forwarded commands wait for it. */
  reportsBusy: 19,
  /** A link that neither end uses has fewer signs of life. */
  hasIdleLinks: 19,
  /** A node echoes a text for a gateway, which so tests whether large packets pass. */
  echoesForGateways: 19,
  /** A node takes a gateway's reports on its clients, and asks it for samples of their activity. */
  takesClientReports: 19,
  /** A leader logs a pop that finds nothing only before a write that could serve it, and tells its sender that it is blocked. */
  defersPops: 19,
  /** notify-keyspace-events may have the classes `o`, `c`, `S`, `T`, `I` and `V`. An older node would ignore such a setting. */
  notifiesOfDetails: 19,

  /** An operation that a limit stops is rolled back whole. Its savepoint and its reply count against its memory. */
  undoesOperations: 20,
  /** A cross-shard transaction runs with the permissions that its user had when it was prepared, which are equal on all shards. */
  fixesPermissions: 20,
  /** The reads with which a cross-shard write finds out what to do cause no `keymiss` notification. */
  hidesProbes: 20,
  /** No key of a fenced slot is evicted, and a key that expires or is evicted while its slot changes owners has one notification. */
  sparesFencedKeys: 20,
  /** ACCEPT may come together with the last piece of a stepwise migration. It is void if a flush has voided that piece. */
  acceptsWithSteps: 20,
  /** A follower's acknowledgements tell whether its values can move to a tier. */
  reportsTier: 20,
  /** The sender of a pop or a refused write that was answered without the log acknowledges the reply, and the client's later writes wait for that. */
  acknowledgesPops: 20,
  /** An XREADGROUP that finds nothing is no change for WATCH. */
  watchIgnoresPolls: 20,
  /** A blocked XREADGROUP that is tried again either changes nothing, or is served and changes its streams as a new call would. */
  retriesConsumersWhole: 20,
  /** A forwarding link adapts to the memory of its receiver, which may pause a large reply although the leader is short of memory. */
  passesLargeReplies: 20,
  /** A forwarded request and its log entry may state the largest reply that the sender can hold. */
  limitsHeldReplies: 20,
  /** A member tells a node with a new address where the other members are, and tells them where that node is. */
  tellsAddresses: 20,
  /** A shard tells the others the addresses of its witnesses, to which they send gossip if no data node answers. */
  gossipsWitnessAddresses: 20,
  /** `KEYS *` in a script on several shards finds the key with the empty name. */
  listsEmptyName: 20,
  /** A prepared part that only publishes locks the id of its transaction, and not the key with the empty name. */
  locksMessagesById: 20,
  /** A node that polls another shard's changes learns whether that shard has the same users. */
  tellsUsersDigest: 20,
  /** A gateway hears among the messages where a user has lost channels. */
  pushesRestrictions: 20,
  /** Definitions from another shard wait for a lock on the whole shard, in turn with the transactions that want it. */
  queuesDefinitions: 20,
  /** Reports and RAFT.BOOTSTRAP COMPARE have the checksums of terms. */
  comparesTermCrcs: 20,
} as const;

export type LevelRules = Readonly<Record<keyof typeof ruleLevels, boolean>>;

const rulesByLevel: readonly LevelRules[] = Array.from({ length: featureLevel + 1 }, (_, level) => {
  const rules = Object.entries(ruleLevels).map(([name, first]) => [name, level >= first]);
  return Object.fromEntries(rules) as LevelRules;
});

/** `level` is 0 where it is not known, and may be that of a newer build. O(1). */
export function rulesAt(level: number): LevelRules {
  return rulesByLevel[level] ?? rulesByLevel[level > 0 ? featureLevel : 0]!;
}
