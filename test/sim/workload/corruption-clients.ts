// Clients that add unique tokens to keys, and know which tokens each key must, may and must not have. Tokens with a `~` go to the keys that
// get corrupted, and the keys of the other tokens are never touched by a fault.

import type { SeededRandom } from "../../../src/base/random.ts";
import type { Procedure, Wait } from "../procedure.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";

/** What is known of one key. */
export interface Ledger {
  readonly key: string;
  readonly read: readonly string[];
  /** What may make the key unreadable. A transaction with a victim keeps its other writes after one loss, but not after two. */
  readonly exposure: "faults" | "none" | "two losses";
  readonly acknowledged: Set<string>;
  readonly possible: Set<string>;
  /** It has been deleted, or will be. */
  isRetired: boolean;
}

export const victimMark = "~";
const timeoutMs = 3000;
const corruptReply = /ERR the value of key "[^"]+" is corrupt/;
const readsOfType = {
  string: (key) => ["GET", key],
  list: (key) => ["LRANGE", key, "0", "-1"],
  set: (key) => ["SMEMBERS", key],
};
const writesOfType = { string: "APPEND", list: "RPUSH", set: "SADD" };

export class CorruptionClients {
  readonly ledgers: Ledger[] = [];
  readonly counts = { sent: 0, acknowledged: 0, unknown: 0, undecided: 0 };
  /** The log indices of those that were seen. */
  readonly losses = new Set<number>();
  corruptReplyCount = 0;
  isStopped = false;
  readonly #world: VirtualWorld;
  readonly #random: SeededRandom;
  #tokenCount = 0;

  constructor(world: VirtualWorld, random: SeededRandom) {
    this.#world = world;
    this.#random = random;
  }

  noteLosses(): void {
    for (const { process } of this.#world.running)
      for (const { loss, skipIndex } of process!.node.member?.replica.guard.skips ?? [])
        if (loss !== undefined) this.losses.add(skipIndex);
  }

  mayBeCorrupt({ exposure }: Ledger): boolean {
    this.noteLosses();
    return exposure === "faults" || (exposure === "two losses" && this.losses.size > 1);
  }

  /** Throws unless `reply` is right for a read that began when `required` were acknowledged. */
  check(ledger: Ledger, reply: string, required: Iterable<string>, where: string): void {
    if (corruptReply.test(reply) && this.mayBeCorrupt(ledger)) return void this.corruptReplyCount++;
    const tokens = reply.match(/<\d+>/g) ?? [];
    const problem = reply.startsWith("-")
      ? "is an error"
      : (tokens.find((token, at) => !ledger.possible.has(token) || tokens.indexOf(token) < at) ??
        [...required].find((token) => !tokens.includes(token))?.concat(" is missing"));
    if (problem !== undefined)
      throw new Error(`${where} answers ${ledger.key} wrongly (${problem}): ${reply.slice(0, 200)}`);
  }

  /** One client, which sends a command at a time. */
  *run(): Procedure {
    const random = this.#random;
    const victims = (["string", "list", "set"] as const).map((type) => ({
      type,
      ledger: this.#newLedger(type),
    }));
    const plain = this.#newLedger("list", "none");
    let beside = this.#newLedger("list", "two losses");
    let [journal, watched] = [this.#newLedger("list"), this.#newLedger("list")];
    while (!this.isStopped) {
      const victim = victims[random.below(victims.length)]!;
      const { ledger, type } = victim;
      const token = `<${++this.#tokenCount}>`;
      const write = [writesOfType[type], ledger.key, token + victimMark.repeat(40)];
      const push = ({ key }: Ledger): string[] => ["RPUSH", key, token];
      const kind = random.below(12);
      if (kind < 3) yield* this.#write([write], token, [ledger]);
      else if (kind < 4) yield* this.#write([push(plain)], token, [plain]);
      else if (kind < 5)
        yield* this.#write([["MULTI"], push(beside), write, ["EXEC"]], token, [beside, ledger]);
      else if (kind < 6) yield* this.#script(journal, ledger, token, write);
      else if (kind < 7)
        yield* this.#write([["WATCH", watched.key], ["MULTI"], push(watched), ["EXEC"]], token, [watched]);
      else if (kind < 8) yield* this.#copy(ledger, type);
      else {
        const read = [ledger, ledger, plain, beside, journal, watched][random.below(6)]!;
        if ((yield* this.#read(read)) && random.below(2) === 0) {
          read.isRetired = true;
          yield* this.#send([["DEL", read.key]]);
          if (read === ledger) victim.ledger = this.#newLedger(type);
          else if (read === journal) journal = this.#newLedger("list");
          else if (read === beside) beside = this.#newLedger("list", "two losses");
          else watched = this.#newLedger("list");
        }
      }
      yield { kind: "pause", forMs: random.below(20) };
    }
  }

  #newLedger(type: keyof typeof readsOfType, exposure: Ledger["exposure"] = "faults"): Ledger {
    const key = `${type}${this.ledgers.length}`;
    const ledger = {
      key,
      read: readsOfType[type](key),
      exposure,
      acknowledged: new Set<string>(),
      possible: new Set<string>(),
      isRetired: false,
    };
    this.ledgers.push(ledger);
    return ledger;
  }

  *#write(commands: string[][], token: string, ledgers: readonly Ledger[]): Procedure {
    for (const { possible } of ledgers) possible.add(token);
    const reply = yield* this.#send(commands);
    const isRefused = reply !== null && reply.startsWith("-") && corruptReply.test(reply);
    const isDone = reply !== null && /^(\d+|\[\d+(, \d+)*\])$/.test(reply);
    this.corruptReplyCount += Number(isRefused);
    for (const { acknowledged, possible } of ledgers) {
      if (isDone) acknowledged.add(token);
      if (isRefused) possible.delete(token);
    }
  }

  /** It declares only the journal. A key that is not declared cannot be protected once the script has met a lost value. */
  *#script(journal: Ledger, victim: Ledger, token: string, write: readonly string[]): Procedure {
    const push = "redis.call('RPUSH', KEYS[1], ARGV[1])";
    const call = "redis.call(unpack(ARGV, 2))";
    const isRead = this.#random.below(2) === 0;
    const script = isRead ? `${push} ${call} return 1` : `${call} return ${push}`;
    const command = ["EVAL", script, "1", journal.key, token, ...(isRead ? victim.read : write)];
    yield* this.#write([command], token, isRead ? [journal] : [journal, victim]);
  }

  *#copy(source: Ledger, type: keyof typeof readsOfType): Procedure {
    const required = [...source.acknowledged];
    const key = `copy${++this.#tokenCount}`;
    if ((yield* this.#send([["COPY", source.key, key]])) !== "1") return;
    const ledger = {
      ...source,
      key,
      read: readsOfType[type](key),
      acknowledged: new Set(required),
      possible: new Set(source.possible),
    };
    this.ledgers.push(ledger);
  }

  /** Returns whether the key is corrupt. */
  *#read(ledger: Ledger): Generator<Wait, boolean> {
    const required = [...ledger.acknowledged];
    const reply = yield* this.#send([[...ledger.read]]);
    if (reply === null || (reply.startsWith("-") && !corruptReply.test(reply))) return false;
    this.check(ledger, reply, required, "a node");
    return reply.startsWith("-");
  }

  /** Sends a pipeline to any node, and returns the last reply; null if none came. */
  *#send(commands: string[][]): Generator<Wait, string | null> {
    const world = this.#world;
    const client = world.connect(world.machines[this.#random.below(world.machines.length)]!.name);
    const replies: (string | null)[] = [];
    const untilMs = world.time.nowMs + timeoutMs;
    for (const args of commands)
      client.send(args, (reply) => replies.push(reply === null ? null : textOf(reply)));
    while (replies.length < commands.length && world.time.nowMs < untilMs) yield { kind: "pause", forMs: 2 };
    client.close();
    const reply = replies[commands.length - 1] ?? null;
    world.trace.event(
      "op",
      `${commands.map((args) => args.join(" ").replaceAll(victimMark, "")).join("; ")}: ${reply?.replaceAll(victimMark, "").slice(0, 120)}`,
    );
    this.counts.sent++;
    this.counts[reply === null || reply.startsWith("-") ? "unknown" : "acknowledged"]++;
    return reply;
  }
}
