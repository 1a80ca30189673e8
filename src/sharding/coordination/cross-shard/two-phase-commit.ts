// The coordinator's side of one attempt to commit a transaction. It keeps no essential state: if this node dies at any point, the
// participants ask the home (resolver.ts).

import { callback, startTask, type Task } from "../../../archive/task.ts";
import { randomHex } from "../../../base/random.ts";
import type { Verdict } from "../../../engine/slots/conditions.ts";
import { errorReply, nilArrayReply } from "../../../engine/slots/encoded-replies.ts";
import { foundCalls, idOfKey } from "../../../engine/slots/footprint.ts";
import {
  commitArgs,
  type Ending,
  endingTexts,
  finishArgs,
  type Gathered,
  type Outcome,
  type Prepare,
  prepareArgs,
  type Prepared,
  readOutcome,
  readPrepared,
} from "../../entries/cross-shard/messages.ts";
import type { Step } from "../../../engine/slots/splits.ts";
import { tooLargeError, travelBytesMax } from "../../entries/cross-shard/travelling-values.ts";
import { needsMemory } from "../../../engine/limits/memory-guard.ts";
import { crossShardErrors } from "../../../resp/cross-shard-errors.ts";
import { errors } from "../../../resp/errors.ts";
import type { ShardId } from "../../state/slot-table.ts";
import { afterRefusal, type Attempt, type AttemptResult, openingOf, repliesOf, stepsOf } from "./attempt.ts";
import { LockRenewal, RenewalPace } from "./lock-renewal.ts";
import { mayPrepareInParallel, prepareInParallel } from "./parallel-prepare.ts";
import { ask, askAll, decoded, send, timeoutAtOf } from "./session.ts";
import { isTransient, isUnknownOutcome, type ShardCall, type ShardReply } from "../shard-calls.ts";

/** What the attempts of one transaction have found out for the next. */
export class Findings {
  /** The latest time of any shard's clock. */
  clockMs = 0;
  /** The shard with the largest values, once it is known. */
  home: ShardId | null = null;
  /** Owners of slots that this node did not know of. */
  readonly owners = new Set<ShardId>();
  readonly pace = new RenewalPace();
}

/** Values of up to this size are sent before it is known which shard has the largest. */
const smallValuesBytesMax = 256 * 1024;
const idDigits = 16;

/** One attempt; `run` is called once. */
export class TwoPhaseCommit {
  readonly #attempt: Attempt;
  readonly #findings: Findings;
  readonly #id: string;
  /** The shards that may hold locks. */
  readonly #asked = new Set<ShardId>();
  readonly #renewal: LockRenewal;
  readonly #prepared = new Map<ShardId, Prepared>();
  /** Shards whose values were too large to be sent. */
  readonly #unsent = new Set<ShardId>();

  constructor(attempt: Attempt, findings: Findings) {
    const { clock, random, time } = attempt.session;
    this.#attempt = attempt;
    this.#findings = findings;
    const startMs = Math.max(Math.floor(clock.wallMs() + time.offsetMs), findings.clockMs);
    this.#id = `${startMs}-${randomHex(random, idDigits)}`;
    this.#renewal = new LockRenewal(attempt.session, this.#id, findings.pace);
  }

  *run(): Task<AttemptResult> {
    const { session, plan } = this.#attempt;
    // How many bytes a shard may send depends on what the shards before it have sent.
    const isParallel = plan.shares.size > 1 && plan.gathering === null && mayPrepareInParallel(session);
    const failure = isParallel ? yield* this.#prepareInParallel() : yield* this.#prepareInOrder();
    const objection = failure ?? this.#objection();
    return objection === null ? yield* this.#commit() : this.#abort(objection);
  }

  /** Null when all shards are prepared. */
  *#prepareInOrder(): Task<AttemptResult | null> {
    for (const shardId of this.#attempt.plan.shares.keys()) {
      const prepare = this.#prepareOf(shardId);
      const answer = yield* this.#askWhileRenewed(this.#callOf(shardId, prepare));
      const failure = answer === null ? "later" : this.#takeReply(shardId, prepare, answer.reply);
      if (failure !== null) return failure;
    }
    return null;
  }

  /** Null if the attempt has failed meanwhile. The call then gives up its place in the shard's lock queue. */
  *#askWhileRenewed(call: ShardCall): Task<{ readonly reply: ShardReply } | null> {
    const answer = yield* callback<{ readonly reply: ShardReply } | null>((done) => {
      const cancel = send(this.#attempt.session, call, (reply) => done({ reply }));
      this.#renewal.failed = () => {
        cancel();
        done(null);
      };
    });
    this.#renewal.failed = null;
    return answer;
  }

  /** Null when all shards are prepared. */
  *#prepareInParallel(): Task<AttemptResult | null> {
    const { session, plan } = this.#attempt;
    const prepares = Array.from(plan.shares.keys(), (id) => [id, this.#prepareOf(id)] as const);
    const calls = prepares.map(([shardId, prepare]) => this.#callOf(shardId, prepare));
    const replies = yield* prepareInParallel(session, calls);
    if (replies === null) return "again";
    const failures = prepares.map(([shardId, prepare], at) =>
      this.#takeReply(shardId, prepare, replies[at]!),
    );
    return failures.find((failure) => failure !== null) ?? null;
  }

  /** The call is about to be sent. */
  #callOf(shardId: ShardId, prepare: Prepare): ShardCall {
    const { abortAtMs, untilMs } = this.#attempt;
    const args = prepareArgs(this.#findings.clockMs, prepare);
    this.#asked.add(shardId);
    this.#renewal.add(shardId, args);
    return { shardId, args, untilMs, abortAtMs };
  }

  /** Null when the shard is prepared. */
  #takeReply(shardId: ShardId, prepare: Prepare, reply: ShardReply): AttemptResult | null {
    const { session } = this.#attempt;
    const prepared = decoded(reply, readPrepared);
    // A shard that has refused needs no abort. One for each retry would fill a slow log faster than it commits.
    const mayHoldLocks =
      prepared === null ? reply !== null && isUnknownOutcome(reply) : prepared.outcome === "prepared";
    if (!mayHoldLocks) this.#asked.delete(shardId);
    if (prepared === null) return afterRefusal(reply);
    this.#hear(prepared.clockMs);
    if (prepared.outcome === "changed") return { reply: nilArrayReply(prepare.protocol) };
    if (prepared.outcome === "stale") {
      session.time.offsetMs = this.#findings.clockMs - session.clock.wallMs();
      return "again";
    }
    this.#prepared.set(shardId, prepared);
    if (shardId !== prepare.home && prepared.sentBytes > prepare.sentBytesMax) this.#unsent.add(shardId);
    return null;
  }

  #prepareOf(shardId: ShardId): Prepare {
    const { session, plan, checked } = this.#attempt;
    const opening = openingOf(this.#attempt, shardId);
    const { gathering, home } = plan;
    const keys = gathering === null ? [] : opening.keys;
    const isOverwritten = keys.map((key) => gathering?.overwritten.has(idOfKey(key)) === true);
    // Where the calls are not stored, the shard may be written by any of the client's.
    const written = gathering === null && plan.probes.length === 0 ? opening.calls : checked;
    return {
      ...opening,
      id: this.#id,
      home,
      needsMemory: foundCalls(session.commands, written).some(needsMemory),
      probes: stepsOf(plan.probes, shardId),
      sent: keys.filter((_, at) => !isOverwritten[at]),
      sentBytesMax: shardId === home ? 0 : this.#sentBytesMax,
      overwritten: shardId === home ? [] : keys.filter((_, at) => isOverwritten[at]),
    };
  }

  get #sentBytesMax(): number {
    const { gathering, home } = this.#attempt.plan;
    const leftBytes = Math.max(0, travelBytesMax - this.#travellingBytes);
    if (this.#findings.home !== null || gathering?.isHomeFixed === true) return leftBytes;
    return Math.min(leftBytes, Math.max(smallValuesBytesMax, this.#prepared.get(home)?.sentBytes ?? 0));
  }

  get #travellingBytes(): number {
    const { home } = this.#attempt.plan;
    return [...this.#prepared].reduce((sum, [id, { sentBytes }]) => sum + (id === home ? 0 : sentBytes), 0);
  }

  /** Why the transaction cannot be committed although all shards are prepared; null if it can. */
  #objection(): AttemptResult | null {
    const { plan } = this.#attempt;
    const { clockMs, owners } = this.#findings;
    const all = [...this.#prepared.values()];
    // The key has expired for one shard's clock, and not yet for its own.
    if (all.some(({ expiryMs }) => expiryMs !== 0 && expiryMs <= clockMs)) return "again";
    if (plan.isClusterWide) {
      const { size } = owners;
      for (const owner of all.flatMap((prepared) => prepared.owners))
        if (owner !== "" && !plan.shares.has(owner)) owners.add(owner);
      if (owners.size > size) return "again";
    }
    return this.#unsent.size === 0 ? null : this.#chooseHome();
  }

  #chooseHome(): AttemptResult {
    const { plan, session } = this.#attempt;
    const { gathering, home, steps } = plan;
    const sizes = [...this.#prepared].sort(([, one], [, other]) => other.sentBytes - one.sentBytes);
    const best = gathering?.isHomeFixed === true ? home : sizes[0]![0];
    const travellingBytes = sizes.reduce(
      (sum, [id, { sentBytes }]) => sum + (id === best ? 0 : sentBytes),
      0,
    );
    if (travellingBytes > travelBytesMax)
      return { reply: errorReply(tooLargeError(session.keyspace(), foundCalls(session.commands, steps))) };
    this.#findings.home = best;
    return "again";
  }

  *#commit(): Task<AttemptResult> {
    const { session, plan } = this.#attempt;
    const probes = new Map(Array.from(this.#prepared, ([shardId, prepared]) => [shardId, prepared.probes]));
    const verdict = plan.decide(repliesOf(plan.probes, probes));
    const endings = new Map(
      Array.from(plan.shares.keys(), (shardId) => [shardId, this.#endingOf(shardId, verdict)]),
    );
    const args = commitArgs(this.#findings.clockMs, { id: this.#id, endings, gathered: this.#gathered() });
    this.#renewal.commit(plan.home, args);
    const reply = yield* ask(session, {
      shardId: plan.home,
      args,
      untilMs: timeoutAtOf(session),
      isRepeatable: true,
    });
    this.#renewal.stop();
    const decided = decoded(reply, readOutcome);
    if (decided?.outcome === "aborted") this.#renewal.aborted();
    if (reply === null || decided?.outcome === "aborted") return this.#abort("later");
    // The home has refused it, and so has aborted the transaction or will.
    if (decided === null && !isTransient(reply)) return this.#abort({ reply });
    if (decided?.outcome !== "committed") return { reply: errorReply(errors.timeoutNoReply) };
    this.#hear(decided.clockMs);
    session.counts.commits++;
    const steps = verdict.runsSteps ? [...plan.steps, ...verdict.late] : verdict.late;
    const known = knownReplies(steps, plan.home, decided);
    // The keys stay locked until their shard has finished, so the client need not wait for that.
    if (known !== null) startTask(this.#finishUnheard(decided, endings));
    const byShard = known ?? (yield* this.#finish(decided, endings));
    const isLost = steps.some(({ shardId }) => !byShard.has(shardId));
    return {
      reply: isLost ? errorReply(crossShardErrors.replyLost) : verdict.merge(repliesOf(steps, byShard)),
    };
  }

  #endingOf(shardId: ShardId, { runsSteps, late }: Verdict): Ending {
    return {
      atMs: this.#findings.clockMs,
      runsPart: runsSteps,
      calls: stepsOf(late, shardId),
      pieces: [],
      removed: [],
    };
  }

  #gathered(): readonly Gathered[] {
    const { gathering, home, shares } = this.#attempt.plan;
    return [...(gathering === null ? [] : this.#prepared)]
      .filter(([shardId]) => shardId !== home)
      .map(([shardId, { pieces, existing }]) => ({
        shardId,
        keys: [...shares.get(shardId)!.keys.values()],
        pieces,
        existing,
      }));
  }

  *#finishUnheard(decided: Outcome, endings: ReadonlyMap<ShardId, Ending>): Task<void> {
    yield* this.#finish(decided, endings);
  }

  /** Returns the replies of each shard that has sent them. */
  *#finish(
    decided: Outcome,
    endings: ReadonlyMap<ShardId, Ending>,
  ): Task<ReadonlyMap<ShardId, readonly string[]>> {
    const { session, plan } = this.#attempt;
    const others =
      plan.gathering === null
        ? [...endings]
            .filter(([id]) => id !== plan.home)
            .map(([id, ending]) => [id, endingTexts(ending)] as const)
        : [...decided.endings];
    const untilMs = timeoutAtOf(session);
    const replies = yield* askAll(
      session,
      others.map(([shardId, ending]) => ({
        shardId,
        args: finishArgs(this.#findings.clockMs, this.#id, ending),
        untilMs,
        isRepeatable: true,
      })),
    );
    const outcomes = replies.map((reply) => decoded(reply, readOutcome));
    for (const outcome of outcomes) this.#hear(outcome?.clockMs ?? 0);
    if (others.length > 0 && !outcomes.includes(null))
      session.finished(plan.home, this.#id, this.#findings.clockMs);
    const all = [
      [plan.home, decided] as const,
      ...others.map(([shardId], at) => [shardId, outcomes[at]] as const),
    ];
    return new Map(
      all.flatMap(([shardId, outcome]) => (outcome?.replies == null ? [] : [[shardId, outcome.replies]])),
    );
  }

  /** Only while no COMMIT can take effect. The abort is not awaited: a shard that misses it asks the home. */
  #abort(result: AttemptResult): AttemptResult {
    const { session } = this.#attempt;
    this.#renewal.stop();
    const args = finishArgs(this.#findings.clockMs, this.#id, null);
    for (const shardId of this.#asked)
      session.calls.ask(
        { shardId, args, untilMs: timeoutAtOf(session), isRepeatable: true },
        () => undefined,
      );
    return result;
  }

  #hear(clockMs: number): void {
    this.#findings.clockMs = Math.max(this.#findings.clockMs, clockMs);
  }
}

/** The replies of `steps` by shard, if no shard but the home has to be asked for them; else null. */
function knownReplies(
  steps: readonly Step[],
  home: ShardId,
  { replies }: Outcome,
): ReadonlyMap<ShardId, readonly string[]> | null {
  const others = steps.filter(({ shardId }) => shardId !== home);
  if (replies === null || others.some(({ knownReply }) => knownReply === undefined)) return null;
  const byShard = [...Map.groupBy(others, ({ shardId }) => shardId)];
  return new Map([
    [home, replies],
    ...byShard.map(([id, own]) => [id, own.map(({ knownReply }) => knownReply!)] as const),
  ]);
}
