// A backup as a download. The leader exports a snapshot, and the browser fetches it at a secret one-time path, because a download
// cannot send the session's token. The snapshot is read from the leader only as fast as the browser accepts it.

import type { Clock } from "../../base/clock.ts";
import { bytesOf, textOf } from "../../base/byte-strings.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import type { Outcome } from "./console-view.ts";
import type { NodeCalls } from "./node-calls.ts";

export const backupFolder = "/backup/";
/** Writing the snapshot of a large data set takes a long time. */
const createMsMax = 3_600_000;
const readMsMax = 10_000;
const pieceBytes = 256 * 1024;
/** How long an exported backup waits for the browser to begin the download. */
const fetchMsMax = 60_000;
const waitingMax = 8;

interface Backup {
  readonly calls: NodeCalls;
  readonly leader: Address;
  readonly id: string;
  readonly sizeBytes: number;
  readonly name: string;
}

export class Backups {
  readonly #clock: Clock;
  readonly #makeToken: () => string;
  /** Those that wait to be fetched, by path. */
  readonly #waiting = new Map<string, Backup>();

  constructor(clock: Clock, makeToken: () => string) {
    this.#clock = clock;
    this.#makeToken = makeToken;
  }

  /** Has the leader export a snapshot, and returns the path at which it can be downloaded. */
  async make(calls: NodeCalls, leader: Address): Promise<Outcome> {
    const reply = await calls.ask(leader, ["RAFT.SNAPSHOT", "CREATE"], { timeoutMs: createMsMax });
    const exported = exportedIn(reply);
    if (exported === null) return { problem: problemIn(reply), path: "" };
    const day = new Date(this.#clock.wallMs()).toISOString().slice(0, 16).replace(/[T:]/g, "-");
    const path = `${backupFolder}${this.#makeToken()}`;
    const [oldest] = this.#waiting.keys();
    if (this.#waiting.size >= waitingMax && oldest !== undefined) this.#drop(oldest);
    this.#waiting.set(path, { calls, leader, ...exported, name: `vlot-${day}.vlot` });
    this.#clock.after(fetchMsMax, () => this.#drop(path));
    return { problem: null, path };
  }

  /** The file at this path, to be fetched once; null when there is none. */
  fetch(path: string): Response | null {
    const backup = this.#waiting.get(path);
    if (backup === undefined) return null;
    this.#waiting.delete(path);
    return new Response(contentOf(backup), {
      headers: {
        "content-type": "application/octet-stream",
        "content-length": String(backup.sizeBytes),
        "content-disposition": `attachment; filename="${backup.name}"`,
        "cache-control": "no-store",
        "x-content-type-options": "nosniff",
      },
    });
  }

  #drop(path: string): void {
    const backup = this.#waiting.get(path);
    this.#waiting.delete(path);
    if (backup !== undefined) releaseBackup(backup);
  }
}

function contentOf(backup: Backup): ReadableStream<Uint8Array> {
  const { calls, leader, id, sizeBytes } = backup;
  let offset = 0;
  return new ReadableStream<Uint8Array>({
    async pull(controller) {
      const args = ["RAFT.SNAPSHOT", "READ", id, String(offset), String(pieceBytes)];
      const reply = await calls.ask(leader, args, { timeoutMs: readMsMax });
      if (reply.kind !== "bulk" || reply.text === "") {
        // The browser reports a failed download, because the body is shorter than announced.
        return controller.error(new Error(`${formatAddress(leader)} stopped exporting the snapshot`));
      }
      controller.enqueue(bytesOf(reply.text));
      offset += reply.text.length;
      if (offset < sizeBytes) return;
      controller.close();
      releaseBackup(backup);
    },
    cancel: () => releaseBackup(backup),
  });
}

function releaseBackup({ calls, leader, id }: Backup): void {
  void calls.ask(leader, ["RAFT.SNAPSHOT", "CLOSE", id]);
}

type Reply = Awaited<ReturnType<NodeCalls["ask"]>>;

function exportedIn(reply: Reply): Pick<Backup, "id" | "sizeBytes"> | null {
  if (reply.kind !== "array") return null;
  const [id, , size]: readonly (ReplyValue | undefined)[] = reply.items;
  return id?.kind === "bulk" && size?.kind === "integer"
    ? { id: id.text, sizeBytes: Number(size.value) }
    : null;
}

function problemIn(reply: Reply): string {
  if (reply.kind === "unreachable") return `The leader does not answer: ${reply.reason}`;
  return reply.kind === "error" ? textOf(reply.text) : "The leader sent an unexpected reply.";
}
