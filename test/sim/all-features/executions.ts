// Takes from a run the order in which its writes took effect. The committed log of each shard is replayed, and each of its writes gets the
// moment at which its entry was first committed. A cross-shard transaction takes effect at its COMMIT, and a blocked command when it is served.

import { byteStringOf } from "../../../src/base/byte-strings.ts";
import { requeueCommand } from "../../../src/commands/waiting/requeue.ts";
import { readyCommand } from "../../../src/commands/waiting/reservations.ts";
import { decoded } from "../../../src/coordination/cross-shard/session.ts";
import { TwoPhaseCommit } from "../../../src/coordination/cross-shard/two-phase-commit.ts";
import { type Call, returnedId } from "../../../src/engine/call.ts";
import { noEvents } from "../../../src/engine/execution-events.ts";
import { TextReader } from "../../../src/engine/slots/text-lists.ts";
import { executeName, type InnerCall, transactionOf } from "../../../src/engine/transactions/codec.ts";
import { ReplyBuffer } from "../../../src/resp/reply-buffer.ts";
import { readCommit, readOutcome, readPrepare } from "../../../src/shard-entries/cross-shard/messages.ts";
import { StateMachine } from "../../../src/state-machine/state-machine.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";
import { commandOf, commands } from "./operation.ts";

/** Something that a shard has done to its data. Only a `write` has been sent by clients. */
export interface Execution {
  readonly kind: "write" | "requeue" | "expiry";
  readonly calls: readonly InnerCall[];
  /** In the world's time. */
  readonly atMs: number;
  /** The time at which a call has run. */
  readonly clockMsOf: (call?: InnerCall) => number;
  /** Its reply if that is an error; otherwise null. Undefined for the calls of a pipeline, of which each may be refused. */
  readonly error: string | null | undefined;
}

/** Has to watch the world from its start. */
export class CommitTimes {
  /** By the shard's id and the index. */
  readonly byShard = new Map<string, number[]>();
  readonly #world: VirtualWorld;

  constructor(world: VirtualWorld) {
    this.#world = world;
    const ignore = () => undefined;
    world.observers.push({
      started: ignore,
      stepped: () => this.#look(),
      stopped: ignore,
      diskChanged: ignore,
    });
  }

  #look(): void {
    for (const [id, { appliedIndex }] of this.#world.invariants.committedStates) {
      const times = this.byShard.getOrInsertComputed(id, () => [0]);
      while (times.length <= appliedIndex) times.push(this.#world.time.nowMs);
    }
  }
}

/**
 * Runs `work`, and fills `pipelines` with the steps of each pipeline's transaction by its id: no log has their order across shards.
 * A transaction that only asks whether a blocked command could be served has none.
 */
export function recordingPipelines(pipelines: Map<string, unknown>, work: () => void): void {
  const { run } = TwoPhaseCommit.prototype;
  TwoPhaseCommit.prototype.run = function (this: TwoPhaseCommit) {
    const { isPipeline, steps } = this.attempt.plan;
    if (isPipeline === true) pipelines.set(this.id, steps);
    else if (steps[0]?.args[0] === readyCommand.name) pipelines.set(this.id, []);
    return run.call(this);
  };
  try {
    work();
  } finally {
    TwoPhaseCommit.prototype.run = run;
  }
}

/** In the order in which they took effect. */
export function executionsOf(world: VirtualWorld, { byShard }: CommitTimes, pipelines): Execution[] {
  const partClocks = new Map<string, number>();
  const all = [...byShard].flatMap(([id, times]) =>
    new LogReplay(pipelines, partClocks).replay(world.invariants.referenceOf(id).entries, times),
  );
  return all.toSorted((one, other) => one.atMs - other.atMs);
}

class LogReplay extends StateMachine {
  readonly #pipelines;
  /** By the ids of the transaction and the shard: a pipeline that was not tried runs at the time of each shard. */
  readonly #partClocks: Map<string, number>;
  readonly #executions: Execution[] = [];
  readonly #reply = new ReplyBuffer();
  /** By the waiter's id, and by the transaction's. */
  readonly #blocked = new Map<number, InnerCall>();
  readonly #prepared = new Map<string, readonly InnerCall[]>();
  /** The blocked commands that the running command has ended. */
  readonly #ended: { call: InnerCall; reply: string }[];
  /** The messages of the running command. */
  readonly #published: string[];
  #atMs = 0;

  constructor(pipelines, partClocks: Map<string, number>) {
    const [ended, messages, reply] = [[], [], new ReplyBuffer()];
    const published = (channel) => messages.push(channel);
    const resolved = (id) =>
      ended.push({ call: this.#blocked.get(id), reply: byteStringOf(reply.takeAll()) });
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

  replay(entries, commitTimes: readonly number[]): Execution[] {
    for (const [index, { body, membership, stampMs, term }] of entries) {
      this.#atMs = commitTimes[index];
      const expires = this.keyspace.nextDeadlineMs <= stampMs;
      this.beginEntry({ index, stampMs, term, membership });
      if (expires) this.#add("expiry", [], "");
      this.#addEnded();
      if (body !== null) this.runBody(body);
    }
    return this.#executions;
  }

  override run(call: Call): number {
    const { revision } = this.keyspace;
    const waiterId = super.run(call, this.#reply);
    const reply = byteStringOf(this.#reply.takeAll());
    const { command, dbIndex } = call;
    const args = [...call.args];
    const hasEffect = this.#published.splice(0).length > 0 || this.keyspace.revision !== revision;
    if (waiterId === returnedId) return waiterId;
    if (command.name === "raft.commit" || command.name === "raft.finish")
      this.#partClocks.getOrInsert(`${args[2]} ${this.keyspace.shard.id}`, this.keyspace.clockMs);
    if (waiterId !== 0) this.#blocked.set(waiterId, { args, dbIndex });
    if (command.name === "raft.prepare") this.#prepare(args);
    else if (command.name === "raft.commit") this.#commit(args, reply);
    else if (command === requeueCommand) this.#add("requeue", [{ args, dbIndex }], reply);
    else if (hasEffect && (command.name === executeName || command.group !== "raft"))
      this.#add("write", callsOf({ args, dbIndex }), reply);
    this.#addEnded();
    return waiterId;
  }

  #prepare(args): void {
    const { checked, id } = readPrepare(new TextReader(args, 2), args.at(-1));
    if (!this.#prepared.has(id)) this.#prepared.set(id, checked);
  }

  #commit(args, reply: string): void {
    const outcome = decoded({ reply }, readOutcome);
    if (outcome?.outcome !== "committed" || outcome.needs !== null) return;
    const { endings, id } = readCommit(new TextReader(args, 2));
    const counts = new Map(
      [...endings].map(([shardId, { triedCount }]) => [shardId, triedCount ?? Infinity]),
    );
    const isRun = ({ shardId }) => counts.set(shardId, counts.get(shardId) - 1).get(shardId) >= 0;
    const checked = this.#prepared.get(id);
    // A COMMIT may be repeated.
    if (checked === null) return;
    this.#prepared.set(id, null);
    const { atMs, triedCount } = endings.get(this.keyspace.shard.id);
    const steps = this.#pipelines.get(id)?.filter(isRun);
    const calls = steps?.flatMap((step) =>
      callsOf(step).map((call) => Object.assign(call, { shardId: step.shardId })),
    );
    const clockMsOf = (call) =>
      calls === undefined || triedCount !== undefined ? atMs : this.#partClocks.get(`${id} ${call.shardId}`);
    this.#executions.push({
      kind: "write",
      calls: calls ?? checked,
      atMs: this.#atMs,
      clockMsOf,
      error: calls === undefined ? null : undefined,
    });
  }

  /** A nil array is the reply of one that has timed out. */
  #addEnded(): void {
    for (const { call, reply } of this.#ended.splice(0))
      if (commandOf(call.args).group !== "raft" && reply !== "*-1\r\n") this.#add("write", [call], reply);
  }

  #add(kind: Execution["kind"], calls, reply: string): void {
    const { clockMs } = this.keyspace;
    const error = reply.startsWith("-") ? reply.slice(1, -2) : null;
    this.#executions.push({ kind, calls, atMs: this.#atMs, clockMsOf: () => clockMs, error });
  }
}

/** Those of a transaction, or the call itself. */
function callsOf(call: InnerCall): readonly InnerCall[] {
  return call.args[0] === executeName ? transactionOf(call.args).calls : [call];
}
