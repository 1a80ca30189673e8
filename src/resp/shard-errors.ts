// The error replies about slots and shards: those of Redis Cluster and Valkey where they have one for the case, to the letter.

const nodeNameLength = 40;

export const shardErrors = {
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
  slotStays: "ERR the move of the slot was given up",
  setSlotInvalid: "ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP",
  bothAreSharded: "ERR both clusters have slots, and share the others already: empty one of them first",
  otherTooOld: "ERR the other cluster has to be upgraded before others with slots of their own can join it",
  /** Of the other cluster or the shard that has founded its sharded cluster; passes. */
  shardedClusterForming: "TRYAGAIN this cluster is about to become part of another one",
  introductionOld: "TRYAGAIN a node has yet to hear what its cluster owns now",
  founderUnknown: "TRYAGAIN this node has yet to hear of the shard that hands out slots",
  hasLeft: "ERR this node has left its cluster: CLUSTER RESET makes it a new one",
  /** REPLICATE and RESET, as Redis has them. */
  replicaNotEmpty: "ERR To set a master the node must be empty and without assigned slots.",
  resetWithKeys: "ERR CLUSTER RESET can't be called with master nodes containing keys",
  shardNeeded:
    "ERR this shard owns slots, moves some, or is the one that hands out those that nobody owns: give them to others first",
  shardHasSlots: "ERR that shard has slots, or is about to get some: move them to others first",
  /** CLUSTER MIGRATION, as Redis has them. */
  ownSlotRange: "ERR this node is already the owner of the slot range",
  severalSources: "ERR slots belong to different source nodes",
  unknownArgument: "ERR unknown argument",
  /** RAFT.SHARDGROUP; the first as RedisRaft has it. */
  linkAddressInvalid: "ERR invalid address/port specified",
  shardGroupSupports: "ERR RAFT.SHARDGROUP supports GET and LINK only",
  slotsFromOutside:
    "ERR shards own their slots by their logs, and hand them over by CLUSTER MIGRATESLOTS, SETSLOT or MIGRATION",
  notTheFounder: "ERR this shard has become part of another cluster",
  slotWaits: "TRYAGAIN the slot is on its way to another shard, which does not answer",
  slotNotServed: "CLUSTERDOWN Hash slot not served",
  /** Of a script or function; the same on every node, as it may find its way into the data. */
  keyOfOtherShard: "ERR Script attempted to access a non local key in a cluster node",
  notListening: "TRYAGAIN this shard has yet to note which of its users and functions are the newest",
  libraryTooNew: "ERR a function library is for a newer build than that of this shard",
  notOneOfSeveral: "ERR this cluster is not one of several shards",
  importIntoShard: "ERR the data of another server cannot be followed by one of several shards",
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
    `ERR no node of another cluster answers at ${host}:${port}${answer === "" ? "" : `, but: ${answer}`}`,
  slotRangeReversed: (first: number, last: number): string =>
    `ERR Start slot number ${first} is greater than end slot number ${last}.`,
  slotAlreadyMoving: (slot: number): string => `ERR I am already migrating slot ${slot}.`,
  /** The slot is on its way to another shard. */
  slotOnTheWay: (slot: number): string => `TRYAGAIN slot ${slot} is on its way to another shard`,
  /** The slot is another shard's; `address` is that of its leader, `host:port`. */
  slotMoved: (slot: number, address: string): string => `MOVED ${slot} ${address}`,
} as const;
