// The error replies about slots and shards: those of Redis Cluster and Valkey where they have one for the case, to the letter.

const nodeNameLength = 40;

export const shardErrors = {
  // Manual: Give the keys the same `{tag}`, or use [standalone mode](cross-shard.md).
  crossSlot: "CROSSSLOT Keys in request don't hash to the same slot",
  sortByOtherSlots:
    "ERR BY option of SORT denied in Cluster mode when keys formed by the pattern may be in different slots.",
  sortGetOtherSlots:
    "ERR GET option of SORT denied in Cluster mode when keys formed by the pattern may be in different slots.",
  slotOutOfRange: "ERR Invalid or out of range slot",
  slotRangesOverlap: "ERR Slot ranges in migrations overlap",
  noSlotRanges: "ERR No slot ranges specified",
  noEndSlot: "ERR No end slot for final slot range",
  slotsNotServedHere: "ERR Slots are not served by this node.",
  targetIsThisNode: "ERR Target node can not be this node.",
  epochTooLate: "ERR The user can assign a config epoch only when the node does not know any other node.",
  noMigrations: "ERR No migrations ongoing",
  slotStays: "ERR the slot migration was cancelled",
  setSlotInvalid: "ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP",
  bothAreSharded: "ERR both clusters are already sharded and own slots: empty one of them first",
  otherTooOld: "ERR the other cluster must be upgraded before a cluster that owns slots can join it",
  /** A temporary error, from the other cluster or from the shard that has bootstrapped its sharded cluster. */
  shardedClusterForming: "TRYAGAIN this cluster is about to become part of another one",
  introductionOld: "TRYAGAIN a node's view of its cluster's slots is out of date",
  founderUnknown: "TRYAGAIN this node does not yet know the shard that assigns unowned slots",
  hasLeft: "ERR this node has left its cluster: run CLUSTER RESET to reuse it as a new node",
  /** REPLICATE and RESET, as Redis has them. */
  replicaNotEmpty: "ERR To set a master the node must be empty and without assigned slots.",
  resetWithKeys: "ERR CLUSTER RESET can't be called with master nodes containing keys",
  shardNeeded:
    "ERR this shard owns slots, moves some, or is the one that hands out those that nobody owns: give them to others first",
  shardHasSlots: "ERR that shard owns slots or is importing some: migrate them to other shards first",
  /** CLUSTER MIGRATION, as Redis has them. */
  ownSlotRange: "ERR this node is already the owner of the slot range",
  severalSources: "ERR slots belong to different source nodes",
  unknownArgument: "ERR unknown argument",
  /** RAFT.SHARDGROUP; the first as RedisRaft has it. */
  linkAddressInvalid: "ERR invalid address/port specified",
  shardGroupSupports: "ERR RAFT.SHARDGROUP supports GET and LINK only",
  // Manual: RedisRaft's `RAFT.SHARDGROUP ADD` and `REPLACE` are not supported.
  slotsFromOutside:
    "ERR slot ownership cannot be set directly: migrate slots with CLUSTER MIGRATESLOTS, SETSLOT or MIGRATION",
  notTheBootstrapShard: "ERR this shard has become part of another cluster",
  slotWaits: "TRYAGAIN the slot is migrating to another shard, which does not answer",
  slotNotServed: "CLUSTERDOWN Hash slot not served",
  // Manual: See [if old nodes come back](sharding.md#if-old-nodes-come-back).
  shardReplaced:
    "CLUSTERDOWN this shard was declared lost and serves no slots: use another node of the cluster",
  otherTakeover: "ERR another restored shard is taking over these slots",
  /** For a script or function. It is the same on every node, because a script can store it. */
  keyOfOtherShard: "ERR Script attempted to access a non local key in a cluster node",
  notListening: "TRYAGAIN this shard has not yet recorded the versions of its ACL users and functions",
  libraryTooNew: "ERR a function library needs a newer vlot than this shard runs: upgrade this shard",
  notOneOfSeveral: "ERR this cluster is not sharded",
  importIntoShard: "ERR a live import into a sharded cluster is not supported",
  importDuringMigration:
    "ERR a live import cannot begin while slots migrate: wait until the migration has ended",
  migrationDuringImport: "ERR slots cannot migrate during a live import: promote the cluster first",
  otherShardedCluster: "ERR this shard does not belong to that cluster",
  otherShard: "ERR this node belongs to another shard",
  shardNotEmpty: "ERR only a cluster without keys can join others as a shard",
  swapBetweenShards: "ERR SWAPDB is not allowed in cluster mode",
  epochInvalid: (epoch: number): string => `ERR Invalid config epoch specified: ${epoch}`,
  slotOfNobody: (slot: number): string => `ERR slot has no owner: ${slot}`,
  importsOverlap: (first: number, last: number): string =>
    `ERR overlapping import exists for slot range: ${first}-${last}`,
  nodeNameUnknown: (name: string): string =>
    `ERR ${name.length === nodeNameLength ? "Unknown" : "Invalid"} node name: ${name}`,
  slotBusy: (slot: number): string => `ERR Slot ${slot} is already busy`,
  slotOfBoth: (slot: number): string =>
    `ERR both clusters own slot ${slot}: one of them has to be without keys, or without that slot`,
  slotTwice: (slot: number): string => `ERR Slot ${slot} specified multiple times`,
  slotRangeBackwards: (first: number, last: number): string =>
    `ERR start slot number ${first} is greater than end slot number ${last}`,
  /** CLUSTER MEET; as the client typed them. */
  addressInvalid: (host: string, port: string): string =>
    `ERR Invalid node address specified: ${host}:${port}`,
  /** `answer` is the error that came back, if any did. */
  nobodyToMeet: (host: string, port: number, answer: string): string =>
    `ERR no node of another cluster answers at ${host}:${port}${answer === "" ? "" : `; the reply was: ${answer}`}`,
  slotRangeReversed: (first: number, last: number): string =>
    `ERR Start slot number ${first} is greater than end slot number ${last}.`,
  slotAlreadyMoving: (slot: number): string => `ERR I am already migrating slot ${slot}.`,
  /** The slot is on its way to another shard. */
  slotMigrating: (slot: number): string => `TRYAGAIN slot ${slot} is on its way to another shard`,
  /** The slot is another shard's; `address` is that of its leader, `host:port`. */
  slotMoved: (slot: number, address: string): string => `MOVED ${slot} ${address}`,
} as const;
