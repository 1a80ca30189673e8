// Who we are, and whose behaviour we speak.

/** Put in by the build; absent when the sources run as they are. */
declare const VLOT_COMMIT: string | undefined;

/** vlot's own version, the same as in package.json. Its second number is `featureLevel`; docs/reference/upgrades.md has a row for each. */
export const vlotVersion = "0.20.0";

/** The git commit that this executable was built from: 12 hex digits, with `-dirty` when files had changed. */
export const vlotCommit = typeof VLOT_COMMIT === "string" ? VLOT_COMMIT : "unknown";

/**
 * What this build can do that older ones cannot. A cluster runs at one level, that of the least able of its members: it is
 * part of the configuration in the log (`Membership.level`), begins at the founder's and rises by itself once every member
 * can do more (node/membership/feature-level.ts). What an older build would not understand is said and written from its level on only.
 *
 *    1   builds up to commit 46b00e3
 *    2   snapshots, and a log that is compacted
 *    3   lists, sets, hashes, sorted sets, streams, bitmaps, HyperLogLogs
 *    4   transactions, commands that wait, published messages, scripts, users, and reads that followers answer themselves
 *    5   scripts that run as long as they make calls and find functions as Redis does, settings that all nodes share, eviction,
 *        elements given back that were taken for a client which had gone, data that follow those of another server
 *    6   links that a busy node's second thread has for itself, promises between nodes that let a leader answer reads by itself
 *    7   several shards, and slots that move between them
 *    8   followers that tell their leader how long their disks took, clusters that own different slots and become one, commands of
 *        clients that are passed on from shard to shard, users and functions that all shards have in common
 *    9   maxmemory checked when a command is applied, commands of scripts charged by their work, 64-bit integers in Lua's libraries,
 *        a limit on the work of logged commands, waiter ids that do not depend on the log index, commands that an operator skips
 *   10   the commands of Redis 8 and Valkey 9, subscriber counts that all replicas share, corrected results of some older commands
 *   11   a restored shard that takes over the slots of a lost one, scripts that take fewer steps to start and to call commands
 *   12   commands and transactions on the keys of several slots and shards
 *   13   a replication stream for Redis replicas, change feeds, members that are never promoted, leader priorities
 *   14   JSON documents and search indexes
 *   15   a record of removed keys for WATCH, pipelines that commit on several shards, corrected results of scripts, feeds and permissions,
 *        a budget for each command, the overhead of JSON trees in the size of the data, pinned prefixes, scripts that run again
 *        with an undeclared key, subscriber counts of other shards, Bloom filters, suggestion dictionaries, the script flag allow-key-locking
 *   16   permissions that are checked again when a command is applied, followers that report that they are loading, more temporary memory
 *        for JSON, the options of search that restore the results of level 14, scripts that are rolled back and run in rounds,
 *        transactions that commit together, reservations for commands that block on several shards, checkpoints,
 *        followers that catch up by a difference, cuckoo filters, count-min sketches, Top-K sketches, t-digests, time series
 *   17   members that compare their identities, histories and clocks, the entry that sets the time back, followers that report their disk space,
 *        gateways, witnesses, spares
 *   18   flow control for each client on forwarding links, tickets that name their passwords, scripts in pipelines over several shards,
 *        users that are restricted to databases, the list of members that timed out, the user of the cluster's token
 *   19   members that compare their passwords, ids of users in commands, reads that gateways confirm, nodes that say that they are busy
 *   20   operations that a limit stops are rolled back whole, and the reply of a write counts against its memory
 *
 * The next level is this number plus one and a line above. A new command that writes names it as its `level`. Any other change to
 * entries, their results or frames gets a rule in level-rules.ts.
 */
export const featureLevel = 20;

/** The level of the first release. No cluster runs at a lower one. */
export const oldestLevel = 4;

/** The first level at which scripts have more time and memory, and settings of the data's behaviour are the cluster's. */
export const sharedSettingsLevel = 5;

/** The first level at which a cluster may have several shards. */
export const shardsLevel = 7;

/** The first level at which a cluster may own some of the slots while others are nobody's. */
export const vacantSlotsLevel = 8;

/** The first level at which nodes take commands of another shard's clients, and tell their followers which they should not have been sent. */
export const remoteShardLinksLevel = 8;

/** The first level at which a shard notes which of its users and functions are the newest, and hears of those of others. */
export const sharedDefinitionsLevel = 8;

/** The first level at which the limits on memory and work are replicated, and checked when a command is applied. */
export const replicatedLimitsLevel = 9;

/** The first level at which waiter ids and random seeds are exact at any log index. */
export const countedWaitersLevel = 9;

/** The first level with the commands, options and payloads of Redis 8 and Valkey 9, and with the corrections of older commands' results. */
export const redis8Level = 10;

/** The first level at which a shard can be declared lost, and a restored one takes over its slots. */
export const takeoverLevel = 11;

/** The first level at which a shard runs commands on keys of several slots, and takes part in cross-shard transactions. */
export const crossShardLevel = 12;

/** The first level with a replication stream for Redis replicas, and with change feeds. */
export const effectsLevel = 13;

/** The first level at which a member can stay non-voting, and members have priorities as leaders. */
export const memberRolesLevel = 13;

/** The first level with JSON documents and search indexes. */
export const documentsLevel = 14;

/** The first level at which WATCH notices a key that was created and removed, and results that broke a documented guarantee are corrected. */
export const guaranteesLevel = 15;

/** The first level with cuckoo filters, count-min sketches, Top-K sketches and t-digests. */
export const sketchesLevel = 16;

/** The first level at which a command that blocks on several shards has a place among the blocked clients of each key. */
export const reservationsLevel = 16;

/** The first level with time series. */
export const timeSeriesLevel = 16;

/** The first level with CL.THROTTLE. */
export const throttleLevel = 16;

/** The first level at which nodes serve gateways. */
export const gatewaysLevel = 17;

/** The first level at which scripts join the transaction of a pipeline. */
export const pipelinedScriptsLevel = 18;

/** The first level with RAFT.RESTART. A node that has the command runs it at any level. */
export const restartLevel = 18;

/** The first level with RAFT.OPTIONS, which also runs at any level. */
export const copiedOptionsLevel = 19;

/** The first level with HOTKEYS and RAFT.ACTIVITY, which also run at any level. */
export const activityLevel = 19;

/** From this level on, a leader does not log the pops that find nothing. */
export const deferredPopsLevel = 19;

/** The lowest level at which this build bootstraps a cluster: builds of that level read all that a restore or an import can write. */
export const bootstrapLevelMin = 10;

/** The Redis version that vlot reports: clients choose features by it. Scripts see it from feature level 10 on (script/variants.ts). */
export const redisVersion = "7.4.0";
