// The state of a live import, in which the cluster copies the data of another server that continues to serve. Only that server's
// commands change the data, and that includes expiry: a key whose TTL runs out here must stay, because a command in transit may
// extend the TTL.

/** The progress of the import. It is replicated state, so the data and the position agree after any interruption. */
export interface LiveImport {
  /** Identifies the sender whose commands are accepted. It changes with each connection of the import, so late commands of an earlier one are refused. */
  readonly importer: string;
  /** The position, in the importer's own format; "" if the data are inconsistent and must be loaded again. */
  readonly position: string;
}
