// The keyspace of a cluster that takes over the data of another server while that one goes on serving: its commands alone say
// what happens, also when keys end. A deadline that comes here while they are still on their way must end nothing, as one of them may
// prolong it.

/** How far the data have followed. Part of the state, so that data and position agree whatever is interrupted. */
export interface LiveImport {
  /** Who may bring commands; changes with each connection of the import, so that nothing comes late from an earlier one. */
  readonly importer: string;
  /** Where the import stands, in its own words; "" when the data are not those of any moment, and must come anew. */
  readonly position: string;
}
