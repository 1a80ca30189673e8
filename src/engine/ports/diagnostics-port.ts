// What an operator can inspect in one node's replica.

import type { Reply } from "../../resp/reply.ts";

export interface DiagnosticsPort {
  /** Runs a data command on this node's own keyspace, past the log; for diagnosis only. */
  executeLocally(args: readonly string[], reply: Reply): void;
  /** [index of the last applied entry, digest of the keyspace there]; equal indexes must give equal digests. */
  digest(): { readonly appliedIndex: number; readonly digest: string };
  /** Starts to record the times at which each of the last `entries` log entries passed each stage; 0 stops that. */
  traceWrites(entries: number): void;
  /** The recorded trace, as readable lines. */
  writeTrace(): readonly string[];
}
