// Makes the shards' script caches act as one: a script exists if any shard has it. Before an EVALSHA goes to a shard that is not known to
// have its script, the script is copied there. That covers scripts that came by EVAL, and shards that were added later.

import type { Task } from "../../base/task.ts";
import { errorReply, textIn } from "../../engine/slots/encoded-replies.ts";
import { mergeScriptExists } from "../../commands/scripting/scripts.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import type { Definitions } from "../../keyspace/definitions.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { sha1Hex } from "../../script/script-engine.ts";
import { isPinned, type Pins } from "../../shard-state/pins.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { ask, askAll, askEveryShard, timeoutAtOf, type Session } from "./session.ts";

const placesMax = 10_000;
/** A script may need more than its keys only at times, so it gets another chance. */
const aloneMs = 10_000;

/** Which shards are known to have which scripts, and which scripts have needed undeclared keys. This is a cache of one node, and may be emptied at any time. */
export class ScriptPlaces {
  /** The id is null where the definitions lack the scripts. */
  readonly #own: () => { readonly id: ShardId | null; readonly definitions: Definitions };
  readonly #places = new Set<string>();
  /** Hashes of the text, the SHA-1 or the function name. */
  readonly #withUndeclared = new Set<number>();
  /** Those of the scripts that have published a message. */
  readonly #publishing = new Set<number>();
  /** Until when scripts stay out of the transactions of pipelines, on the monotonic clock, by the same hashes. */
  readonly #aloneUntilMs = new Map<number, number>();
  /** The own shard's state when `#places` was emptied last. SCRIPT FLUSH reaches all shards, so it shows there. */
  #since: { readonly definitions: Definitions; readonly clearCount: number } | null = null;

  constructor(own: () => { readonly id: ShardId | null; readonly definitions: Definitions }) {
    this.#own = own;
  }

  has(shardId: ShardId, sha: string): boolean {
    const { id, definitions } = this.#own();
    if (shardId === id) return definitions.get("script", sha) !== undefined;
    if (this.#since?.definitions !== definitions || this.#since.clearCount !== definitions.clearCount) {
      this.#since = { definitions, clearCount: definitions.clearCount };
      this.clear();
    }
    return this.#places.has(`${shardId} ${sha}`);
  }

  add(shardId: ShardId, sha: string): void {
    if (this.#places.size >= placesMax) this.clear();
    this.#places.add(`${shardId} ${sha}`);
  }

  clear(): void {
    this.#places.clear();
  }

  /** The script of this call has reached an undeclared key of another shard. */
  recordUndeclared([, script = ""]: readonly string[]): void {
    if (this.#withUndeclared.size >= placesMax) this.#withUndeclared.clear();
    this.#withUndeclared.add(Bun.hash.xxHash32(script));
  }

  /** Whether the script of this call is likely to do that: it has before, or nothing tells on which shard its keys are. */
  mayNeedUndeclared({ args: [, script = "", keyCount], dbIndex }: InnerCall, pins: Pins): boolean {
    if (keyCount === "0" && !isPinned(pins, dbIndex)) return true;
    return this.#withUndeclared.size > 0 && this.#withUndeclared.has(Bun.hash.xxHash32(script));
  }

  recordPublishing([, script = ""]: readonly string[]): void {
    if (this.#publishing.size >= placesMax) this.#publishing.clear();
    this.#publishing.add(Bun.hash.xxHash32(script));
  }

  /** Whether the script of this call has published a message before. */
  hasPublished([, script = ""]: readonly string[]): boolean {
    return this.#publishing.size > 0 && this.#publishing.has(Bun.hash.xxHash32(script));
  }

  /** The script of this call has not passed its trial in the transaction of a pipeline. */
  recordAlone([, script = ""]: readonly string[], nowMs: number): void {
    if (this.#aloneUntilMs.size >= placesMax) this.#aloneUntilMs.clear();
    this.#aloneUntilMs.set(Bun.hash.xxHash32(script), nowMs + aloneMs);
  }

  /** Whether the script of this call is likely to pass that trial on the shard. */
  mayJoinPipeline(args: readonly string[], shardId: ShardId, nowMs: number): boolean {
    const sha = shaOf(args);
    if (sha !== null && !this.has(shardId, sha)) return false;
    return (
      this.#aloneUntilMs.size === 0 ||
      (this.#aloneUntilMs.get(Bun.hash.xxHash32(args[1] ?? "")) ?? 0) <= nowMs
    );
  }
}

/** The script that a call of EVALSHA names, in lower case; null for other calls. */
export function shaOf([name = "", sha = ""]: readonly string[]): string | null {
  return sha.length === 40 && /^evalsha(_ro)?$/i.test(name) ? sha.toLowerCase() : null;
}

/** Copies to the shard of each step the script that the step names, if it exists. False if a shard did not answer, so that this is unknown. */
export function* provideScripts(
  session: Session,
  steps: readonly (InnerCall & { readonly shardId: ShardId })[],
): Task<boolean> {
  for (const [at, { args, shardId }] of steps.entries()) {
    const sha = shaOf(args);
    if (sha === null || session.scripts.has(shardId, sha)) continue;
    // As the node itself: the client needs no permission for SCRIPT.
    const call = { shardId, untilMs: timeoutAtOf(session), user: "", isRepeatable: true };
    const exists = yield* ask(session, { ...call, args: ["script", "exists", sha] });
    if (exists.kind === "unsent") return false;
    if (exists.reply !== "*1\r\n:1\r\n") {
      const body = bodyAmong(steps.slice(0, at), sha) ?? (yield* fetchScript(session, sha));
      if (body === null) continue;
      const loaded = yield* ask(session, { ...call, args: ["script", "load", body] });
      if (loaded.kind === "unsent") return false;
      if (loaded.kind !== "done") continue;
    }
    session.scripts.add(shardId, sha);
  }
  return true;
}

/** An earlier command of the same transaction may bring the script, to another shard. */
function bodyAmong(calls: readonly InnerCall[], sha: string): string | undefined {
  return calls
    .map(({ args: [name = "", second = "", third] }) => {
      if (/^eval$/i.test(name)) return second;
      return /^script$/i.test(name) && /^load$/i.test(second) ? third : undefined;
    })
    .find((body) => body !== undefined && sha1Hex(body) === sha);
}

function* fetchScript(session: Session, sha: string): Task<string | null> {
  const outcomes = yield* askEveryShard(session, { args: ["script", "show", sha], user: "" });
  const found = outcomes.find(({ reply }) => reply.startsWith("$"));
  return found === undefined ? null : textIn(found.reply);
}

/** SCRIPT LOAD, EXISTS, SHOW or FLUSH outside a transaction; returns the encoded reply. Only FLUSH fails when a shard is down. */
export function* runScriptCommand(session: Session, name: string, args: readonly string[]): Task<string> {
  const { ids } = session.shards();
  const outcomes =
    name === "flush"
      ? yield* askAll(
          session,
          ids.map((shardId) => ({ shardId, args, isRepeatable: true })),
        )
      : yield* askEveryShard(session, { args });
  const answered = outcomes.filter(({ kind }) => kind === "done").map(({ reply }) => reply);
  if (name === "flush") session.scripts.clear();
  if (answered.length < (name === "flush" ? ids.length : 1)) {
    const silence = name === "flush" ? crossShardErrors.notOnAllShards : crossShardErrors.notExecuted;
    return outcomes.find(({ kind }) => kind !== "unsent" && kind !== "done")?.reply ?? errorReply(silence);
  }
  return name === "exists" ? mergeScriptExists(answered) : answered[0]!;
}
