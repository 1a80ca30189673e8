// Where the replication stream begins that follows an RDB file, by the auxiliary fields at the start of the file. A replica passes on its
// master's stream unchanged, so no SELECT need come first: `repl-stream-db` names the database. And after SYNC, which unlike PSYNC has no
// reply with a replication ID and offset, `repl-id` and `repl-offset` are the only source of those. Redis writes all three since 4.0.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { RdbReader } from "../../rdb/rdb-reader.ts";
import type { ImportPlace } from "./import-position.ts";
import type { StreamPlace } from "./replica-conversation.ts";

/** The replication ID of a stream whose offsets cannot be compared with the server's. */
export const unknownStreamId = "0".repeat(40);

const headBytesMax = 4096;

/** Reads the start of one RDB file while it arrives. */
export class StreamStart {
  readonly #told: StreamPlace | null;
  #head: Buffer = Buffer.alloc(0);

  /** `told` is what the reply to PSYNC said; null after SYNC. */
  constructor(told: StreamPlace | null) {
    this.#told = told;
  }

  /** Takes the next bytes of the file. */
  take(chunk: Uint8Array): void {
    const missing = headBytesMax - this.#head.length;
    if (missing > 0) this.#head = Buffer.concat([this.#head, chunk.subarray(0, missing)]);
  }

  /** To be called when the file is complete. Throws RdbError for what is no RDB file. */
  place(): ImportPlace {
    const reader = new RdbReader();
    reader.push(this.#head);
    const fields = new Map<string, string>();
    for (let record = reader.next(); record?.kind === "aux"; record = reader.next())
      fields.set(record.name, record.text);
    const dbIndex = Math.max(0, parseSafeInteger(fields.get("repl-stream-db") ?? "") ?? 0);
    if (this.#told !== null) return { ...this.#told, dbIndex };
    const id = fields.get("repl-id") ?? "";
    const offset = parseSafeInteger(fields.get("repl-offset") ?? "") ?? -1;
    const isKnown = /^[0-9a-f]{40}$/.test(id) && offset >= 0;
    return isKnown ? { id, offset, dbIndex } : { id: unknownStreamId, offset: 0, dbIndex };
  }
}
