// The terms of the data's size (`Keyspace.dataBytes`). The size is a function of replicated state alone, so it counts contents and
// fixed overheads, never capacities. The overheads are what a node was measured to take (test/bench/memory.ts).
//
// Commands are refused and keys evicted by this size. It is part of feature level 9: a change of any term needs a new level.

/** A key beside its name and value: its row, its record's head, and its places in the table and the order of creation. */
export const keyBytes = 72;
/** A key's place in the heap of expiry times. */
export const expiryBytes = 12;
/** A string that is stored as an integer. Any other string counts its length. */
export const integerBytes = 8;
/** A script, function library or user beside its name and text. */
export const definitionBytes = 96;

/** A node of a list or stream beside its listpack. */
export const nodeBytes = 200;
/** A text in a table that is kept as a string of its own, beside its length. */
export const longTextBytes = 40;

/** The table of a set, hash or sorted set when it is empty, and each element's row and index slot. */
export const tableBytes = 1400;
export const tableElementBytes = 28;
/** The first leaf of a sorted set's tree, and each member's score and place in the tree. */
export const treeBytes = 1800;
export const treeElementBytes = 34;

/** The TTLs of a hash's fields when there are none, and each of them. */
export const fieldExpiriesBytes = 800;
export const fieldExpiryBytes = 250;

/** An empty stream; a group or consumer beside its name; a pending entry with its places in two lists. */
export const streamBytes = 600;
export const streamReaderBytes = 400;
export const pendingEntryBytes = 120;

/** From feature level 10 on: a stream's idempotency state when it is empty; a producer beside its name; a record beside its message ID. */
export const idempotencyBytes = 300;
export const streamProducerBytes = 300;
export const idempotencyRecordBytes = 150;
