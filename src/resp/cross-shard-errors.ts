// The error replies of commands that use the keys of several shards.

import { quoted } from "../base/quoting.ts";

const shownKeyBytesMax = 200;

/** Begins `scriptNeedsKey`. */
export const scriptNeedsKeyMark =
  "ERR Script attempted to access a non local key in a cluster node, and was not executed: ";

export const crossShardErrors = {
  linksNeedOneSlot:
    "CROSSSLOT The source and the destination of a compaction rule must be in one slot. Give them the same {hash tag}",
  linkOnOtherShard: (key: string) =>
    `ERR The key ${quoted(key.slice(0, shownKeyBytesMax))} of a compaction rule is not on this shard. Remove the rule with TS.DELETERULE, and create it between keys with the same {hash tag}`,
  // Manual: See [locks](cross-shard.md#locks-and-hot-keys).
  keysLocked: "TRYAGAIN The command was not executed: its keys are locked by a cross-shard transaction",
  keyReserved:
    "TRYAGAIN The command was not executed: an element of its keys is reserved for a blocked client",
  notExecuted: "TRYAGAIN The command was not executed: a shard with some of its keys did not answer in time",
  notRelayed: "ERR a shard that does not answer has yet to get the published messages",
  sortedKeyChanges:
    "TRYAGAIN The command was not executed: the key kept changing while the keys of its patterns were looked up",
  replyLost: "TIMEOUT The command was committed, but a shard did not send its part of the reply",
  shardTooOld: "ERR a shard runs a vlot that has no cross-shard commands: upgrade all shards",
  typeRefused: (noun: string, level: number): string =>
    `ERR a ${noun} cannot go to a shard that is not known to have feature level ${level}: upgrade all shards`,
  needsAllKeys: `ERR a transaction or script that moves data between shards cannot use a command on all keys: send that command separately, or use a pinned database`,
  shardSilent: "TRYAGAIN The command was not executed: a shard did not answer in time",
  notOnAllShards:
    "TIMEOUT A shard did not answer, so the command may have reached only some shards: repeat it",
  usersNotEverywhere:
    "TIMEOUT The users were changed, but a shard did not answer: it uses the old rules until it receives the change",
  earlierCommandFailed:
    "TRYAGAIN The command was not executed: an earlier command of its pipeline has failed",
  /** No client gets it: the commands are sent one by one instead. */
  repliesTooLarge: "ERR the replies of the pipeline may be too large for one transaction",
  repliesTookTooMuch:
    "ERR The command was not executed: the replies before it in a pipeline over several shards exceed 64 MB. Send it again",
  scriptLeftItsKeys:
    "ERR The script was not executed: it needs more than its declared keys, which it did not when its pipeline over several shards was prepared. Send it again",
  backupBegins: "TRYAGAIN The command was not executed: a backup is about to begin",
  pinOfDatabaseZero: "ERR database 0 cannot be pinned: cluster clients compute the slots of its keys",
  pinsWhileShardsChange:
    "TRYAGAIN Databases and prefixes cannot be pinned or unpinned while slots migrate or a shard joins",
  pinsWithUnownedSlots: "ERR databases and prefixes cannot be pinned or unpinned while a slot has no owner",
  cursorOutdated: "ERR a prefix was pinned or unpinned during the scan: start it again with the cursor 0",
  gatewayMayNotSend: (command: string): string =>
    `NOPERM The user has no permissions for the keys or commands in '${command}', or a gateway may not send it`,
  gatewayMayNotChange:
    "NOPERM The command would change a key that the user may only read, whose value has passed through a gateway",
  gatewayClockAhead: "NOPERM The gateway's clock is more than a minute ahead of the shard's clock",
  /** Transient, because an earlier copy of the request may have committed the transaction. */
  gatewayMayNotDecide:
    "TRYAGAIN The shard has refused the end of a transaction from a gateway: check the user's permissions and the gateway's clock",
  pinsChanged: "TRYAGAIN The command was not executed: its database is no longer pinned",
  importIntoPins:
    "ERR a live import into several shards needs a cluster without pinned databases and prefixes: see CLUSTER UNPINDB and UNPINPREFIX",
  pinOfUsedDatabase: (dbIndex: number): string =>
    `ERR database ${dbIndex} has keys: with several shards only an empty database can be pinned or unpinned`,
  tooManyKeys: (countMax: number, prefix: string | null = null): string =>
    `ERR a command on several shards may have ${countMax} keys at most${prefix === null ? "" : `: ${waysOut(prefix)}`}`,
  argumentsTooLarge: (megabytes: number): string =>
    `ERR a command on several shards may have ${megabytes} MB of arguments at most`,
  /** `prefix`, here and below, is one that the keys have in common and that can be pinned; null if there is none. */
  // Manual: See the [limits](limits.md#cross-shard-commands), and [pins](cross-shard.md#pins).
  valuesTooLarge: (megabytes: number, prefix: string | null): string =>
    `ERR the command would send more than ${megabytes} MB of values between shards: ${waysOut(prefix)}`,
  /** Scripts can store the rest, so they are the same on every node. The first two begin as in Redis Cluster. */
  keyOfOtherShard: (key: string, prefix: string | null): string =>
    `ERR Script attempted to access a non local key in a cluster node: '${key.slice(0, shownKeyBytesMax)}' is on another shard. ${waysToDeclare(prefix)}`,
  keyNotDeclared: (key: string, prefix: string | null): string =>
    `ERR Script attempted to access a non local key in a cluster node: '${key.slice(0, shownKeyBytesMax)}' is not declared in this database, and the declared keys are on several shards. ${waysToDeclare(prefix)}`,
  /** The node of a client that sees one server runs the script again with that key. It reads the key and the database from this text. */
  scriptNeedsKey: (key: string, dbIndex: number, prefix: string | null): string =>
    `${scriptNeedsKeyMark}${quoted(key)} in database ${dbIndex} is not declared. ${waysToDeclare(prefix)}`,
  /** As `scriptNeedsKey`, where no one key can be named. */
  scriptNeedsShards: `${scriptNeedsKeyMark}it needs the keys of other shards. Send it again`,
  tooManyNames: (countMax: number, megabytes: number, prefix: string | null): string =>
    `ERR a script or transaction can list ${countMax} keys of other shards at most, with ${megabytes} MB of names: ${waysOut(prefix)}`,
  tooManyRounds: (countMax: number, prefix: string | null): string =>
    `ERR the script has found further keys of other shards in each of ${countMax} attempts: ${waysOut(prefix)}`,
  keyLocked: (key: string): string =>
    `ERR Script attempted to access a locked key: '${key.slice(0, shownKeyBytesMax)}' is used by a cross-shard transaction. Declare it as a key of the script`,
  scriptUsesAllKeys: (name: string, canBePinned: boolean): string =>
    `ERR Script attempted to use all keys with '${name}', but they are on several shards. Send that command outside the script${canBePinned ? ", or use a pinned database" : ""}`,
  // Manual: A script has returned `MOVED`, `TRYAGAIN slot` or `NOSCRIPT`. The prefix keeps nodes from sending it again.
  reservedScriptError: (error: string): string => `ERR Script was executed and returned: ${error}`,
} as const;

function waysOut(prefix: string | null): string {
  return prefix === null
    ? "give the keys one hash tag, or use a pinned database"
    : `run CLUSTER PINPREFIX ${quoted(prefix)} to keep these keys on one shard.`;
}

function waysToDeclare(prefix: string | null): string {
  return `Declare it as a key of the script, ${prefix === null ? "" : "or "}${waysOut(prefix)}`;
}
