// How many databases a keyspace has.

/** The same on all nodes, because the result of a logged command depends on it. */
export const databaseCount = 16;
