// Takes from a run the order in which its writes took effect. The committed log of each shard is replayed, and each of its writes gets the
// moment at which its entry was first committed. A cross-shard transaction takes effect at its COMMIT, and a blocked command when it is served.

import { byteStringOf } from "../../../src/base/byte-strings.ts";
import { evictCommand } from "../../../src/commands/server/eviction.ts";
import { requeueCommand } from "../../../src/commands/waiting/requeue.ts";
import { readyCommand } from "../../../src/commands/waiting/reservations.ts";
import { decoded } from "../../../src/coordination/cross-shard/session.ts";
import { TwoPhaseCommit } from "../../../src/coordination/cross-shard/two-phase-commit.ts";
import { type Call, returnedId } from "../../../src/engine/call.ts";
import { Execution as Runner } from "../../../src/engine/execution.ts";
import { noEvents } from "../../../src/engine/execution-events.ts";
import { TextReader } from "../../../src/engine/slots/text-lists.ts";
import { executeName, type InnerCall, transactionOf } from "../../../src/engine/transactions/codec.ts";
import { noReply } from "../../../src/resp/no-reply.ts";
import { ReplyBuffer } from "../../../src/resp/reply-buffer.ts";
import { asksForResend } from "../../../src/resp/unavailability.ts";
import { readCommit, readOutcome, readPrepare } from "../../../src/shard-entries/cross-shard/messages.ts";
import { slotOfKey } from "../../../src/shard-state/pins.ts";
import { StateMachine } from "../../../src/state-machine/state-machine.ts";
import { observerOfSteps } from "../world/step-observer.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";
import { commandOf, commands } from "./operation.ts";

/** Something that a shard has done to its data. Only a `write` has been sent by clients. */
export interface Execution {
  readonly kind: "write" | "requeue" | "expiry" | "eviction";
  readonly calls: readonly InnerCall[];
  /** The feature level at which it has run. */
  readonly level: number;
  /** In the world's time. */
  readonly atMs: number;
  /** When a leader has appended its entry; undefined if that is not known. */
  readonly loggedMs?: number;
  /** The time at which it has run. A pipeline's is known only when all logs have been replayed. */
  readonly clockMsOf: () => number;
  /** Its reply if that is an error; otherwise null. Undefined for the calls of a pipeline, of which each may be refused. */
  readonly error: string | null | undefined;
  /** The command has had an effect, such as a new consumer, and then blocked. Its reply comes from a later state. */
  readonly hasBlocked?: boolean;
  /** It has run on one shard with keys of others, so its notifications come from that shard. */
  readonly hasTransferred?: boolean;
  /** For an eviction: when its entry was committed. */
  readonly evictedMs?: number;
  /** For a step of a cross-shard pipeline: its transaction, and that together with the shard and the step's number there. */
  readonly id?: string;
  readonly step?: string;
  /** For a blocked command that such a step has served: that step. */
  readonly servedBy?: string;
}

/** Has to watch the world from its start. */
export class CommitTimes {
  /** By the shard's id and the index. */
  readonly byShard = new Map<string, Map<number, number>>();
  /** By the shard's id, the term and the index: when the entry was appended. */
  readonly appended = new Map<string, number>();
  readonly #world: VirtualWorld;
  readonly #lastIndexes = new WeakMap<object, number>();

  constructor(world: VirtualWorld) {
    this.#world = world;
    world.observers.push(observerOfSteps((machine) => (this.#lookAtLog(machine.process.node), this.#look())));
  }

  #lookAtLog(node): void {
    const lastIndex = node.member?.raft.lastIndex ?? 0;
    const seenIndex = this.#lastIndexes.get(node) ?? lastIndex;
    this.#lastIndexes.set(node, lastIndex);
    for (let index = lastIndex; node.leading && index > seenIndex; index--)
      this.appended.set(`${node.clusterId} ${node.currentTerm} ${index}`, this.#world.time.nowMs);
  }

  #look(): void {
    for (const [id, { appliedIndex }] of this.#world.invariants.committedStates) {
      const times = this.byShard.getOrInsertComputed(id, () => new Map());
      const { entries } = this.#world.invariants.referenceOf(id);
      for (let index = appliedIndex; times.size < entries.size; index--)
        times.set(index, this.#world.time.nowMs);
    }
  }
}

/**
 * Until it is disposed, `steps` gets those of each pipeline's transaction by its id: no log has their order across shards.
 * A transaction that only asks whether a blocked command could be served has none.
 */
export function recordPipelines() {
  const pipelines = new Map<string, unknown>();
  const { run } = TwoPhaseCommit.prototype;
  TwoPhaseCommit.prototype.run = function (this: TwoPhaseCommit) {
    const { isPipeline, steps } = this.attempt.plan;
    if (isPipeline === true) pipelines.set(this.id, steps);
    else if (steps[0]?.args[0] === readyCommand.name) pipelines.set(this.id, []);
    return run.call(this);
  };
  return { steps: pipelines, [Symbol.dispose]: () => void (TwoPhaseCommit.prototype.run = run) };
}

/** In the order in which they took effect. */
export function executionsOf(
  world: VirtualWorld,
  { appended, byShard }: CommitTimes,
  pipelines,
): Execution[] {
  const partClocks = new Map<string, number>();
  const { executeSeparately } = Runner.prototype;
  let replay: LogReplay;
  Runner.prototype.executeSeparately = function (call, reply) {
    if (reply !== noReply) replay.stepCount++;
    executeSeparately.call(this, call, reply);
  };
  try {
    const deniedSteps = new Set<string>();
    const all = [...byShard].flatMap(([id, times]) => {
      const reference = world.invariants.referenceOf(id);
      replay = reference.begun(new LogReplay(pipelines, partClocks));
      replay.denied = (step) => deniedSteps.add(step);
      return replay.replay(reference.entries, times, (term, index) => appended.get(`${id} ${term} ${index}`));
    });
    const byStep = Map.groupBy(
      all.filter(({ step }) => !deniedSteps.has(step)),
      ({ servedBy }) => servedBy,
    );
    const withServed = (one: Execution) =>
      [one, ...((one.step && byStep.get(one.step)) ?? [])].map((each) =>
        Object.assign(each, { atMs: one.atMs }),
      );
    return (byStep.get(undefined) ?? []).toSorted((one, other) => one.atMs - other.atMs).flatMap(withServed);
  } finally {
    Runner.prototype.executeSeparately = executeSeparately;
  }
}

const ignore = (): void => undefined;

export class LogReplay extends StateMachine {
  /** How many steps of a pipeline the running command has begun. */
  stepCount = 0;
  /** Below the rule `fixesPermissions`, only the shards that have heard of a user's deletion deny its steps of a pipeline. */
  denied: (step: string) => void = ignore;
  readonly #pipelines;
  /** By the ids of the transaction and the shard: a pipeline that was not tried runs at the time of each shard. */
  readonly #partClocks: Map<string, number>;
  readonly #executions: Execution[] = [];
  readonly #reply = new ReplyBuffer();
  /** By the waiter's id, and by the transaction's. */
  readonly #blocked = new Map<number, InnerCall>();
  readonly #prepared = new Map<string, readonly InnerCall[]>();
  /** The blocked commands that the running command has ended. */
  readonly #ended: { call: InnerCall; reply: string; stepCount: number }[];
  /** The messages of the running command. */
  readonly #published: string[];
  /** The evicted keys whose slots this shard does not own yet. */
  #evicted: { dbIndex: number; key: string; evictedMs: number }[] = [];
  #atMs = 0;
  #loggedMs: number | undefined;

  constructor(pipelines, partClocks: Map<string, number>) {
    const [ended, messages, reply] = [[], [], new ReplyBuffer()];
    const published = (channel) => messages.push(channel);
    const resolved = (id) =>
      ended.push({
        call: this.#blocked.get(id),
        reply: byteStringOf(reply.takeAll()),
        stepCount: this.stepCount,
      });
    super(commands, {
      ...noEvents,
      published,
      waiting: { ...noEvents.waiting, replyTo: () => reply, resolved },
    });
    this.#ended = ended;
    this.#published = messages;
    this.#pipelines = pipelines;
    this.#partClocks = partClocks;
  }

  replay(entries, commitTimes: ReadonlyMap<number, number>, appendedMs?): Execution[] {
    // A command such as LTRIM is announced even if it changes nothing.
    const announced = (): void => void this.#published.push("");
    this.keyspace.observer = {
      keyChanged: ignore,
      keyNoticed: announced,
      databaseChanged: ignore,
      commandBegins: ignore,
      keyMissed: ignore,
    };
    for (const [index, { body, membership, stampMs, term }] of entries) {
      this.#atMs = commitTimes.get(index);
      this.#loggedMs = appendedMs?.(term, index);
      const expires = this.keyspace.nextDeadlineMs <= stampMs;
      this.beginEntry({ index, stampMs, term, membership });
      if (expires) this.#add("expiry", [], "");
      this.#published.length = 0;
      this.#addEnded();
      if (body !== null) this.runBody(body);
    }
    return this.#executions;
  }

  override run(call: Call): number {
    const { revision } = this.keyspace;
    this.stepCount = 0;
    const storedKeys = () =>
      call.args.slice(2).filter((key) => this.keyspace.db(call.dbIndex).peekStored(key) !== undefined);
    const evictable = call.command === evictCommand ? new Set(storedKeys()) : null;
    const waiterId = super.run(call, this.#reply);
    const reply = byteStringOf(this.#reply.takeAll());
    const { command, dbIndex } = call;
    const args = [...call.args];
    const hasEffect = this.#published.splice(0).length > 0 || this.keyspace.revision !== revision;
    if (waiterId === returnedId) return waiterId;
    const endsPart = command.name === "raft.commit" || command.name === "raft.finish";
    const part = endsPart ? `${args[2]} ${this.keyspace.shard.id}` : null;
    if (endsPart) this.#partClocks.getOrInsert(part, this.keyspace.clockMs);
    for (const [at, each] of ((endsPart && decoded({ reply }, readOutcome)?.replies) || []).entries())
      if (isDenial(each)) this.denied(`${part} ${at + 1}`);
    if (waiterId !== 0) this.#blocked.set(waiterId, { args, dbIndex });
    if (command.name === "raft.prepare") this.#prepare(args);
    else if (command.name === "raft.commit") this.#commit(args, reply);
    else if (evictable !== null)
      for (const key of evictable.difference(new Set(storedKeys())))
        this.#evicted.push({ dbIndex, key, evictedMs: this.#atMs });
    else if (command === requeueCommand && !asksForResend(reply.slice(1)))
      this.#add("requeue", [{ args, dbIndex }], reply);
    else if (hasEffect && (command.name === executeName || command.group !== "raft"))
      this.#add("write", callsOf({ args, dbIndex }), reply, { hasBlocked: waiterId !== 0 });
    this.#addEvictions();
    this.#addEnded(part);
    return waiterId;
  }

  /** The eviction of a copy that a migration has brought takes effect when the shard gets the slot, unless the key was sent again. */
  #addEvictions(): void {
    const { pins, shard } = this.keyspace;
    this.#evicted = this.#evicted.filter(({ dbIndex, evictedMs, key }) => {
      if (this.keyspace.db(dbIndex).peekStored(key) !== undefined) return false;
      if (shard !== null && shard.table.ownerOf(slotOfKey(pins, dbIndex, key)) !== shard.id) return true;
      this.#add("eviction", [{ args: ["DEL", key], dbIndex }], "", { evictedMs });
      return false;
    });
  }

  #prepare(args): void {
    const { checked, id } = readPrepare(new TextReader(args, 2), args.at(-1));
    if (!this.#prepared.has(id)) this.#prepared.set(id, checked);
  }

  #commit(args, reply: string): void {
    const outcome = decoded({ reply }, readOutcome);
    if (outcome?.outcome !== "committed" || outcome.needs !== null) return;
    const { endings, gathered, id } = readCommit(new TextReader(args, 2));
    const checked = this.#prepared.get(id);
    // A COMMIT may be repeated.
    if (checked === null) return;
    this.#prepared.set(id, null);
    const steps = this.#pipelines.get(id);
    if (steps === undefined && outcome.replies.length > 0 && outcome.replies.every(isDenial)) return;
    const { atMs, triedCount } = endings.get(this.keyspace.shard.id);
    const common = { kind: "write", atMs: this.#atMs, level: this.keyspace.level } as const;
    const hasTransferred = gathered.length > 0;
    if (steps === undefined)
      this.#executions.push({
        ...common,
        calls: checked,
        clockMsOf: () => atMs,
        error: null,
        hasTransferred,
      });
    const counts = new Map<string, number>();
    for (const step of steps ?? []) {
      const part = `${id} ${step.shardId}`;
      const count = counts.set(part, (counts.get(part) ?? 0) + 1).get(part);
      if (count > (endings.get(step.shardId).triedCount ?? Infinity)) continue;
      this.#executions.push({
        ...common,
        calls: callsOf(step),
        clockMsOf: () => (triedCount === undefined ? this.#partClocks.get(part) : atMs),
        error: undefined,
        id,
        step: `${part} ${count}`,
      });
    }
  }

  /** A nil array is the reply of one that has timed out. */
  #addEnded(part: string | null = null): void {
    for (const { call, reply, stepCount } of this.#ended.splice(0)) {
      if (commandOf(call.args).group === "raft" || reply === "*-1\r\n") continue;
      const servedBy = part !== null && stepCount > 0 ? `${part} ${stepCount}` : undefined;
      this.#add("write", [call], reply, { servedBy });
    }
  }

  #add(kind: Execution["kind"], calls, reply: string, details: Partial<Execution> = {}): void {
    const { clockMs, level } = this.keyspace;
    const error = reply.startsWith("-") ? reply.slice(1, -2) : null;
    this.#executions.push({
      kind,
      calls,
      level,
      atMs: this.#atMs,
      loggedMs: this.#loggedMs,
      clockMsOf: () => clockMs,
      error,
      ...details,
    });
  }
}

/** Whether an encoded reply has nothing but the errors for a deleted user. */
function isDenial(reply: string): boolean {
  return /^(\*\d+\r\n|-(NOPERM|ERR ACL failure in script).*\r\n)+$/.test(reply) && reply.includes("-");
}

/** Those of a transaction, or the call itself. */
function callsOf(call: InnerCall): readonly InnerCall[] {
  return call.args[0] === executeName ? transactionOf(call.args).calls : [call];
}
