// Moves of slots between logs without replicas: three shards, each a state that entries change one after the other, the real drivers, and
// everything else by chance. Words between shards come late, twice or never; leaders are replaced and go on talking from what they
// knew; states are thrown away and loaded from snapshots; clocks differ. Thousands of histories take a minute, so this finds
// what whole replicas in the simulator would show too seldom.

import { keySlot } from "../../src/base/key-slot.ts";
import { SeededRandom } from "../../src/base/random.ts";
import type { EffectRecorder } from "../../src/engine/effects/recorder.ts";
import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { gossipArgs } from "../../src/shard-entries/shard-entries.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader } from "../../src/keyspace/snapshots/snapshot.ts";
import { MigrationDriver } from "../../src/coordination/migration-driver.ts";
import { defaultMigrationLimits, type MigrationLimits } from "../../src/coordination/stepwise-copy.ts";
import { formatSlots, rangesOf } from "../../src/shard-state/slots.ts";
import { type RecordedReply, ReplyRecorder } from "../commands/reply-recorder.ts";
import { tinyMigrationLimits } from "../support/migration-limits.ts";

const table = new CommandTable(allCommands);
const tags = ["a", "b", "c"];
const slots = tags.map((tag) => keySlot(`{${tag}}`));
const startMs = 1_700_000_000_000;
const ids = ["one", "two", "three"];

/** The log of one shard, as its newest leader has applied it. */
export class Log {
  readonly id: string;
  keyspace = new Keyspace(databaseCount);
  #execution = new Execution(this.keyspace, table);
  #index = 0;
  /** How far its leader's clock is off. */
  offsetMs = 0;
  /** It hears and answers nothing. */
  isSilent = false;
  /** Of now; those of earlier leaders still talk to other shards. */
  drivers = new Map<string, MigrationDriver>();

  constructor(id: string) {
    this.id = id;
  }

  /** Until the next `reload`. */
  get effects(): EffectRecorder {
    return this.#execution.effects;
  }

  run(args: readonly string[], nowMs: number): RecordedReply {
    const found = table.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data") throw new Error(args.join(" "));
    const reply = new ReplyRecorder(2);
    const call = { command: found.command, args, dbIndex: 0, caller: nobody };
    if (!found.isWrite) this.#execution.read(call, reply, { nowMs });
    else {
      this.#execution.beginEntry(++this.#index, nowMs + this.offsetMs, 1);
      this.#execution.run(call, reply);
    }
    return reply.only;
  }

  /** Goes on from a snapshot; the state so far stays as it is, for whoever led until now. */
  reload(): void {
    const keyspace = new Keyspace(databaseCount);
    const loader = snapshotLoader(keyspace);
    for (const chunk of keyspaceChunks(this.keyspace)) loader.load(chunk);
    loader.finish();
    this.keyspace = keyspace;
    this.#execution = new Execution(keyspace, table);
  }
}

/** What clients know of a key. */
interface Known {
  /** Null when it is gone, or was never there. */
  value: string | null;
  hasDeadline: boolean;
}

export interface MoveCounts {
  accepted: number;
  refused: number;
  answered: number;
}

/** Runs the history of `seed`; throws when a key is lost, doubled or revived, or a slot has two owners. */
export function runRandomMoves(seed: number): MoveCounts {
  return new RandomMoves(seed).run();
}

class RandomMoves {
  readonly #random: SeededRandom;
  readonly #logs = ids.map((id) => new Log(id));
  readonly #known = new Map<string, Known>();
  /** What will happen some time, in any order. */
  #pending: (() => void)[] = [];
  readonly #counts: MoveCounts = { accepted: 0, refused: 0, answered: 0 };
  #nowMs = startMs;
  #moves = 0;
  /** Nothing is lost any more, no leader is replaced, and nobody begins a move. */
  #isCalm = false;

  readonly #hasSilence: boolean;
  readonly #limits: MigrationLimits;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.#hasSilence = seed % 3 === 0;
    this.#limits = seed % 4 === 1 ? tinyMigrationLimits : defaultMigrationLimits;
  }

  run(): MoveCounts {
    this.#unite();
    for (let step = 0; step < 1500; step++) this.#step();
    this.#isCalm = true;
    for (let step = 0; step < 6000 && !this.#isIdle; step++) this.#step();
    if (!this.#isIdle) throw new Error(`a move has no end: ${this.#describe()}`);
    this.#checkAll();
    return this.#counts;
  }

  #describe(): string {
    const moves = this.#logs.flatMap(({ id, keyspace: { shard } }) =>
      [...shard!.outgoingMigrations.values(), ...shard!.incomingMigrations.values()].map(
        (move) => `${id}: ${move.id} ${move.stage}`,
      ),
    );
    return `${moves.join(", ")}; ${this.#pending.length} things are on their way`;
  }

  get #isIdle(): boolean {
    // A source that has given up a silent target leaves it with what it has.
    const hasArrivals = this.#logs.some(({ keyspace: { shard } }) => shard!.incomingMigrations.size > 0);
    const isMoving = this.#logs.some(({ keyspace: { shard } }) => shard!.outgoingMigrations.size > 0);
    return !isMoving && (this.#hasSilence || !hasArrivals);
  }

  #unite(): void {
    for (const log of this.#logs)
      log.run(
        log === this.#logs[0] ? ["raft.shard", "found", log.id] : ["raft.shard", "join", log.id, "one"],
        startMs,
      );
    for (const log of this.#logs)
      for (const id of ids)
        if (id !== log.id)
          log.run(
            [
              "raft.shard",
              "hear",
              ...gossipArgs({ id, asOf: 1, nodes: [{ id: 1, address: `${id}:1`, tlsPort: 0 }], slots: [] }),
            ],
            startMs,
          );
  }

  #step(): void {
    this.#nowMs += this.#random.below(3);
    const dice = this.#random.below(100);
    const log = this.#pick(this.#logs);
    if (dice < 45) this.#call(log);
    else if (dice < 90) this.#happen();
    else if (!this.#isCalm && dice < 93) this.#begin(log);
    else if (!this.#isCalm && dice < 95) this.#giveUp(log);
    else if (!this.#isCalm && dice < 96) this.#replaceLeader(log);
    else if (dice === 96) log.offsetMs = this.#random.below(200) - 100;
    else if (dice === 97 && this.#hasSilence) log.isSilent = this.#random.below(4) > 0;
    else this.#drive(log);
    this.#checkOwners();
  }

  /** Something of what is on its way comes about. */
  #happen(): void {
    const at = this.#random.below(Math.max(1, this.#pending.length));
    this.#pending.splice(at, 1)[0]?.();
  }

  #replaceLeader(log: Log): void {
    log.reload();
    log.drivers = new Map();
  }

  #begin(from: Log): void {
    const to = this.#pick(this.#logs.filter((log) => log !== from));
    const own = slots.filter(
      (slot) => from.keyspace.shard?.standingOf(slot) === "served" && this.#random.below(2) === 0,
    );
    if (own.length === 0) return;
    const ranges = formatSlots(rangesOf((slot) => own.includes(slot)));
    from.run(["raft.move", "begin", `m${++this.#moves}`, to.id, ranges], this.#nowMs);
  }

  /** Most of all a move whose slots are fenced: its target may accept at the same time. */
  #giveUp(log: Log): void {
    const moves = [...(log.keyspace.shard?.outgoingMigrations.values() ?? [])];
    const move = moves.find(({ stage }) => stage === "fenced") ?? moves[0];
    if (move !== undefined) log.run(["raft.move", "cancel", move.id], this.#nowMs);
  }

  #drive(log: Log): void {
    for (const id of log.keyspace.shard?.outgoingMigrations.keys() ?? []) {
      const driver = log.drivers.get(id) ?? this.#newDriver(log, id);
      log.drivers.set(id, driver);
      driver.go();
    }
  }

  #newDriver(log: Log, id: string): MigrationDriver {
    // That of this leader: the log goes on with another one after it.
    const { keyspace } = log;
    const later = (callback: () => void): void => void this.#pending.push(callback);
    let pieceCount = 0;
    return new MigrationDriver(id, {
      keyspace: () => keyspace,
      changesMax: 1,
      limits: this.#limits,
      pieceFactor: () => 1 + (pieceCount++ % 4),
      write: (args, done) =>
        later(() => {
          // Proposed in time or never.
          if (log.keyspace === keyspace) log.run(args, this.#nowMs);
          later(done);
        }),
      tell: (outgoing, args, done) => {
        const target = this.#logs.find((other) => other.id === outgoing.target) as Log;
        const deliver = (): string => textOf(target.run(args, this.#nowMs));
        const isLost = !this.#isCalm && (target.isSilent || this.#random.below(5) === 0);
        // The one who sends it again is the network, or a node that has passed it on.
        if (!this.#isCalm && this.#random.below(5) === 0) later(deliver);
        later(() => {
          const isUnheard = target.isSilent || this.#random.below(2) === 0;
          const wasOpen = target.keyspace.shard?.incomingMigrations.get(args[2] ?? "")?.stage === "staging";
          const answer = isLost && isUnheard ? null : deliver();
          // An earlier leader may still have keys that have expired since.
          const isCurrent = log.keyspace === keyspace;
          if (isCurrent && wasOpen && args[1] === "accept" && answer?.startsWith("refused") === true)
            throw new Error(`${args[2]} brought other keys than its source has`);
          if (answer?.startsWith("accepted") === true && args[1] === "accept") this.#counts.accepted++;
          if (answer?.startsWith("refused") === true && args[1] === "accept") this.#counts.refused++;
          later(() => done(isLost ? null : answer));
        });
      },
      holdSlots: (_departure, done) => later(done),
      awaitTurn: (_work, callback) => later(callback),
      after: (_delayMs, callback) => later(callback),
    });
  }

  /** A client's command. */
  #call(log: Log): void {
    const key = `{${this.#pick(tags)}}${this.#random.below(4)}`;
    const known = this.#known.get(key) ?? { value: null, hasDeadline: false };
    const value = `v${this.#nowMs}.${this.#random.below(1000)}`;
    const dice = this.#random.below(10);
    if (dice < 4) {
      const reply = log.run(["GET", key], this.#nowMs);
      if (reply.kind === "error") return;
      this.#counts.answered++;
      this.#compare(key, known, reply.kind === "nil" ? null : textOf(reply));
      return;
    }
    const args =
      dice < 6
        ? ["DEL", key]
        : dice < 8
          ? ["SET", key, value]
          : ["SET", key, value, "PX", String(1 + this.#random.below(300))];
    if (log.run(args, this.#nowMs).kind === "error") return;
    this.#known.set(key, { value: dice < 6 ? null : value, hasDeadline: dice >= 8 });
  }

  #compare(key: string, known: Known, found: string | null): void {
    if (found === known.value) return;
    if (found !== null || !known.hasDeadline) throw new Error(`${key} is ${found}, not ${known.value}`);
    // Expired, for good.
    this.#known.set(key, { value: null, hasDeadline: false });
  }

  #checkOwners(): void {
    for (const slot of slots) {
      const owners = this.#logs.filter(({ keyspace }) => keyspace.shard?.standingOf(slot) === "served");
      if (owners.length > 1)
        throw new Error(`slot ${slot} has owners ${owners.map(({ id }) => id).join(", ")}`);
    }
  }

  #checkAll(): void {
    for (const [key, known] of this.#known) {
      const owner = this.#logs.filter(
        ({ keyspace }) => keyspace.shard?.standingOf(keySlot(key)) === "served",
      );
      if (owner.length !== 1) throw new Error(`${owner.length} owners of ${key}`);
      const reply = owner[0]!.run(["GET", key], this.#nowMs);
      this.#compare(key, known, reply.kind === "nil" ? null : textOf(reply));
      const places = this.#logs.filter(({ keyspace }) => keyspace.db(0).peek(key) !== undefined);
      if (places.length > 1) throw new Error(`${key} is in ${places.length} shards`);
    }
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)] as Item;
  }
}

function textOf(reply: RecordedReply): string {
  return reply.kind === "bulk" ? reply.text : `(${reply.kind})`;
}
