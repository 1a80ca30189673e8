// Copies a snapshot of another member's state into a file. It asks as a client does (RAFT.SNAPSHOT), because Raft sends snapshots only from a
// leader, and here the leader may need one from a non-voting replica.

import { bytesOf } from "../../base/byte-strings.ts";
import { callback, type Task } from "../../base/task.ts";
import type { Address } from "../../config/option.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import { ConnectionPool } from "../../calls/connection-pool.ts";
import { type CallingNode, callNode, replyOf } from "../../calls/node-call.ts";
import type { RemoteAnswer } from "../../calls/resp-client.ts";

export const noAnswer = "it does not answer";

const pieceBytes = 512 * 1024;
const readMsMax = 60_000;
/** More unsynced bytes would delay the syncs of the log. */
const syncedPieces = 16;

/** Returns why it has failed, or null. The member reads all its values within `createMsMax`. The loader verifies the file. Throws DiskError. */
export function* downloadState(
  node: CallingNode & { readonly disk: Disk },
  address: Address,
  path: string,
  createMsMax: number,
): Task<string | null> {
  const pool = new ConnectionPool();
  function* ask(timeoutMs: number, ...words: readonly string[]): Task<ReplyValue | null> {
    const call = { address, args: ["RAFT.SNAPSHOT", ...words], pool, timeoutMs };
    return replyOf(yield* callback<RemoteAnswer>((done) => callNode(node, call, done)));
  }
  const file = node.disk.create(path, 0);
  let id = "";
  try {
    const created = yield* ask(createMsMax, "CREATE", "MEMBER");
    const [name, , size] = created?.kind === "array" ? created.items : [];
    if (name?.kind !== "bulk" || size?.kind !== "integer") return problemOf(created);
    id = name.text;
    for (let offset = 0, count = 1; offset < Number(size.value); count++) {
      const piece = yield* ask(readMsMax, "READ", id, String(offset), String(pieceBytes));
      if (piece?.kind !== "bulk" || piece.text === "") return problemOf(piece);
      file.write(bytesOf(piece.text), offset);
      offset += piece.text.length;
      if (count % syncedPieces === 0) yield* callback<unknown>((done) => file.syncInBackground(done));
    }
    return null;
  } finally {
    if (id !== "") callNode(node, { address, args: ["RAFT.SNAPSHOT", "CLOSE", id] }, () => undefined);
    pool.close();
    file.close();
  }
}

function problemOf(reply: ReplyValue | null): string {
  return reply?.kind === "error" ? reply.text : noAnswer;
}
