// How many databases a keyspace has.

/** The same on all nodes, as whatever decides what a logged command does must be. */
export const databaseCount = 16;
