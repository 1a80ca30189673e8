// What an operator can inspect in one node's replica.

import type { Reply } from "../../resp/reply.ts";

export interface DiagnosticsPort {
  /** Runs a data command on this node's own keyspace, past the log; for diagnosis only. */
  executeLocally(args: readonly string[], reply: Reply): void;
  /** [index of the last applied entry, digest of the keyspace there]; equal indexes must give equal digests. */
  digest(): { readonly appliedIndex: number; readonly digest: string };
  /** Notes when each of the last `entries` entries of the log was where, from now on; 0 ends that. */
  traceWrites(entries: number): void;
  /** What it has noted, as lines for people. */
  writeTrace(): readonly string[];
}
