// The coordinator's side of one attempt to commit a transaction. It keeps no essential state: if this node dies at any point, the
// participants ask the home (resolver.ts).

import { assert } from "../../base/assert.ts";
import { literalPrefixOf } from "../../base/glob.ts";
import { randomHex } from "../../base/random.ts";
import { callback, startTask, type Task } from "../../base/task.ts";
import {
  type CallOutcome,
  isTransient,
  noReply,
  outcomeOf,
  outcomeOfError,
} from "../../engine/slots/call-outcome.ts";
import type { Verdict } from "../../engine/slots/conditions.ts";
import { nilArrayReply } from "../../engine/slots/encoded-replies.ts";
import { foundCalls, idOfKey } from "../../engine/slots/footprint.ts";
import { prefixToPin } from "../../engine/slots/missing-keys.ts";
import type { ShardCall } from "../../forwarding/forwarded-calls.ts";
import { fitsListing, listingLimits } from "../../shard-entries/cross-shard/listing.ts";
import {
  type AllKeys,
  commitArgs,
  type Ending,
  endingTexts,
  finishArgs,
  type Gathered,
  type Needs,
  type Outcome,
  type Prepare,
  prepareArgs,
  type Prepared,
  readOutcome,
  readPrepared,
  type Stub,
  type StubRequest,
} from "../../shard-entries/cross-shard/messages.ts";
import type { Step } from "../../engine/slots/splits.ts";
import {
  prefixOfCalls,
  tooLargeError,
  travelBytesMax,
} from "../../shard-entries/cross-shard/travelling-values.ts";
import { needsMemory } from "../../engine/limits/memory-guard.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import {
  afterRefusal,
  type Attempt,
  type AttemptResult,
  openingOf,
  repliesOf,
  stepsOf,
  type TriedEnding,
} from "./attempt.ts";
import { awaitEvictions, type WrittenShard } from "./eviction-waits.ts";
import { growthLimitsOf } from "../../shard-entries/cross-shard/growth-limits.ts";
import { LockRenewal, RenewalPace } from "./lock-renewal.ts";
import { homeForPop, homeReplyLimitOf, refusalOfReply, travelBytesMaxOf } from "./held-replies.ts";
import { repeatOutdatedTrials } from "./outdated-trials.ts";
import { mayPrepareInParallel, prepareInParallel } from "./parallel-prepare.ts";
import { idDigits, type Rounds } from "./rounds.ts";
import { abortOn, ask, askAll, callsOf, decoded, rulesOfAllShards } from "./session.ts";
import { withKindOfShortage } from "./shortages.ts";

/** For so long a pop asks for the outcome of its COMMIT. The home may have been lost for good. */
const popWaitMsMax = 3_600_000;

/** What the attempts of one transaction have found out for the next. */
export class Findings {
  /** The latest time of any shard's clock. */
  clockMs = 0;
  /** The shard with the largest values, once it is known. */
  home: ShardId | null = null;
  /** Owners of slots that this node did not know of. */
  readonly owners = new Set<ShardId>();
  readonly pace = new RenewalPace();
  /** The time in which it has waited for other transactions, or was under way. It postpones the timeout. */
  waitedMs = 0;
  /** Null below feature level 16, and for the commands of pipelines. */
  readonly rounds: Rounds | null;

  constructor(rounds: Rounds | null = null) {
    this.rounds = rounds;
  }
}

/** Values of up to this size are sent before it is known which shard has the largest. */
const smallValuesBytesMax = 256 * 1024;

/** One attempt; `run` is called once. */
export class TwoPhaseCommit {
  readonly attempt: Attempt;
  readonly #findings: Findings;
  readonly id: string;
  /** On the monotonic clock. */
  readonly #startedMs: number;
  /** For a later round: when it stops waiting for its locks. */
  readonly #giveUpAtMs: number | null;
  /** What this attempt has added to `Findings.waitedMs`. */
  #waitedMs = 0;
  /** For one PREPARE. That is mostly the time in a lock queue, which a later round passes. */
  #longestWaitMs = 0;
  /** The shards that may hold locks. */
  readonly #asked = new Set<ShardId>();
  readonly #renewal: LockRenewal;
  readonly #prepared = new Map<ShardId, Prepared>();
  /** Shards whose values were too large to be sent. */
  readonly #unsent = new Set<ShardId>();
  /** A COMMIT has been sent, and nothing has shown that it is void. */
  #mayBeCommitted = false;
  /** Some permissions, such as those for a script's calls, are checked only when a part runs, which may be after the decision. */
  readonly #fixesPermissions: boolean;

  constructor(attempt: Attempt, findings: Findings) {
    const { clock, random, time } = attempt.session;
    this.attempt = attempt;
    this.#findings = findings;
    const startMs = Math.max(Math.floor(clock.wallMs() + time.offsetMs), findings.clockMs);
    const waitMsMax = findings.rounds?.waitMsMax ?? null;
    this.#startedMs = clock.monotonicMs();
    this.#giveUpAtMs = waitMsMax === null ? null : this.#startedMs + waitMsMax;
    this.id = findings.rounds?.nextId(startMs) ?? `${startMs}-${randomHex(random, idDigits)}`;
    this.#renewal = new LockRenewal(attempt.session, this.id, findings.pace);
    this.#fixesPermissions = rulesOfAllShards(attempt.session).fixesPermissions;
  }

  *run(): Task<AttemptResult> {
    const { session, plan } = this.attempt;
    // How many bytes a shard may send depends on what the shards before it have sent.
    const isSplit = plan.shares.size > 1 && plan.gathering === null;
    const isParallel = isSplit && this.#giveUpAtMs === null && mayPrepareInParallel(session);
    const failure = isParallel ? yield* this.#prepareInParallel() : yield* this.#prepareInOrder();
    const { rounds } = this.#findings;
    const hasGivenUp = failure === "later" && this.#hasWaitedTooLong;
    if (hasGivenUp) rounds?.waitedTooLong();
    // The last round may have locks on shards that this one does not need.
    rounds?.release();
    const objection =
      (hasGivenUp ? "contended" : (failure ?? this.#objection())) ??
      (yield* repeatOutdatedTrials(this.attempt, this.id, this.#prepared, this.#atMs));
    if (objection !== null) return this.#end(objection);
    const { tryParts } = this.attempt;
    const tried = tryParts === undefined ? null : yield* tryParts(this.id, this.#findings.clockMs);
    return typeof tried === "string" ? this.#end(tried) : yield* this.#commit(tried);
  }

  /** Null when all shards are prepared. */
  *#prepareInOrder(): Task<AttemptResult | null> {
    const { plan, session } = this.attempt;
    for (const shardId of plan.shares.keys()) {
      assert(
        this.#prepared.keys().every((locked) => locked < shardId),
        "shards to be locked in the order of their ids",
      );
      const prepare = this.#prepareOf(shardId);
      const sentMs = session.clock.monotonicMs();
      const answer = yield* this.#askWhileRenewed(this.#callOf(shardId, prepare));
      const failure = answer === null ? "later" : this.#takeReply(shardId, prepare, answer);
      if (failure !== null) return this.#isDueToGuess(failure, shardId) ? "contended" : failure;
      const waitedMs = session.clock.monotonicMs() - sentMs;
      this.#waitedMs += waitedMs;
      this.#longestWaitMs = Math.max(this.#longestWaitMs, waitedMs);
      this.#findings.waitedMs += waitedMs;
    }
    return null;
  }

  /** If so, the next attempt is without that guess. A later round that has only waited too long for a lock keeps its guesses. */
  #isDueToGuess(failure: AttemptResult, shardId: ShardId): boolean {
    const isRefusal =
      typeof failure === "string" ? failure === "later" && !this.#hasWaitedTooLong : failure.kind !== "done";
    return isRefusal && this.#findings.rounds?.guesses.retract(shardId) === true;
  }

  get #hasWaitedTooLong(): boolean {
    return this.attempt.session.clock.monotonicMs() >= (this.#giveUpAtMs ?? Infinity);
  }

  /** Null if the attempt has failed meanwhile. The call then gives up its place in the shard's lock queue. */
  *#askWhileRenewed(call: ShardCall): Task<CallOutcome | null> {
    const answer = yield* callback<CallOutcome | null>((done) => {
      const cancel = callsOf(this.attempt.session).ask(call, done);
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
    const { session, plan } = this.attempt;
    const prepares = Array.from(plan.shares.keys(), (id) => [id, this.#prepareOf(id)] as const);
    const calls = prepares.map(([shardId, prepare]) => this.#callOf(shardId, prepare));
    const answers = yield* prepareInParallel(session, calls);
    if (answers === null) return "again";
    const failures = prepares.map(([shardId, prepare], at) =>
      this.#takeReply(shardId, prepare, answers[at]!),
    );
    return failures.find((failure) => failure !== null) ?? null;
  }

  /** The call is about to be sent. */
  #callOf(shardId: ShardId, prepare: Prepare): ShardCall {
    const { abortAtMs = this.#giveUpAtMs ?? undefined, session, untilMs } = this.attempt;
    const args = prepareArgs(this.#findings.clockMs, prepare);
    this.#asked.add(shardId);
    this.#renewal.add(shardId, args);
    return {
      shardId,
      args,
      untilMs: untilMs + this.#waitedMs,
      abortAtMs,
      replyBytesMax: session.replyBytesMax,
    };
  }

  /** Null when the shard is prepared. */
  #takeReply(shardId: ShardId, prepare: Prepare, answer: CallOutcome): AttemptResult | null {
    const { session } = this.attempt;
    const prepared = decoded(answer, readPrepared);
    // A shard that has refused needs no abort. One for each retry would fill a slow log faster than it commits.
    const mayHoldLocks = prepared === null ? answer.kind === "unknown" : prepared.outcome === "prepared";
    if (!mayHoldLocks) this.#asked.delete(shardId);
    if (prepared === null) return afterRefusal(answer);
    this.#hear(prepared.clockMs);
    if (prepared.outcome === "changed") return outcomeOf(nilArrayReply(prepare.protocol));
    if (prepared.outcome === "stale") {
      session.time.offsetMs = this.#findings.clockMs - session.clock.wallMs();
      return "again";
    }
    this.#prepared.set(shardId, prepared);
    this.#findings.rounds?.takenOver(shardId);
    if (shardId !== prepare.home && prepared.sentBytes > prepare.sentBytesMax) this.#unsent.add(shardId);
    return null;
  }

  #prepareOf(shardId: ShardId): Prepare {
    const { session, plan, checked, taken } = this.attempt;
    const opening = openingOf(this.attempt, shardId);
    const { gathering, home } = plan;
    const keys = gathering === null ? [] : opening.keys;
    const isOverwritten = keys.map((key) => gathering?.overwritten.has(idOfKey(key)) === true);
    // Where the calls are not stored, the shard may be written by any of the client's.
    const written = gathering === null && plan.probes.length === 0 ? opening.calls : checked;
    return {
      ...opening,
      id: this.id,
      home,
      fixesPermissions: this.#fixesPermissions,
      needsMemory: foundCalls(session.commands, written).some(needsMemory),
      probes: stepsOf(plan.probes, shardId),
      sent: keys.filter((key, at) => gathering?.values?.certain.has(idOfKey(key)) ?? !isOverwritten[at]),
      stubRequest: this.#stubRequestOf(shardId),
      sentBytesMax: shardId === home ? 0 : this.#sentBytesMax,
      overwritten: shardId === home ? [] : keys.filter((_, at) => isOverwritten[at]),
      listings: gathering?.listings ?? null,
      trialAtMs: plan.triedShardIds?.includes(shardId) === true ? (this.#findings.rounds?.atMs ?? 0) : 0,
      givesWay:
        taken?.overlaps({ keys: opening.keys.map(({ key }) => key), isWhole: opening.isWhole }) === true,
    };
  }

  #stubRequestOf(shardId: ShardId): StubRequest | null {
    const { gathering, shares } = this.attempt.plan;
    const { rounds } = this.#findings;
    if (gathering?.values == null || rounds === null) return null;
    const { keys } = shares.get(shardId)!;
    return {
      guessed: [...gathering.values.guessed].flatMap((id) => keys.get(id) ?? []),
      guessedBytesMax: rounds.guesses.bytesMaxFor(Math.max(1, shares.size - 1)),
      asOfMs: rounds.isTimeFrozen && gathering.listings !== null ? rounds.atMs : 0,
    };
  }

  get #sentBytesMax(): number {
    const { gathering, home } = this.attempt.plan;
    const leftBytes = Math.max(0, travelBytesMaxOf(this.attempt) - this.#travellingBytes);
    if (this.#findings.home !== null || gathering?.isHomeFixed === true) return leftBytes;
    return Math.min(leftBytes, Math.max(smallValuesBytesMax, this.#prepared.get(home)?.sentBytes ?? 0));
  }

  get #travellingBytes(): number {
    const { home } = this.attempt.plan;
    return [...this.#prepared].reduce((sum, [id, { sentBytes }]) => sum + (id === home ? 0 : sentBytes), 0);
  }

  /** Why the transaction cannot be committed although all shards are prepared; null if it can. */
  #objection(): AttemptResult | null {
    const { plan } = this.attempt;
    const { clockMs, owners } = this.#findings;
    const all = [...this.#prepared.values()];
    // The key has expired for one shard's clock, and not yet for its own.
    if (all.some(({ expiryMs }) => expiryMs !== 0 && expiryMs <= clockMs)) return "again";
    // A change of the user has reached only some shards. The commands of a pipeline may each have their own permissions.
    if (plan.isPipeline !== true && new Set(all.map(({ permissionsCrc }) => permissionsCrc)).size > 1)
      return "later";
    if (plan.isClusterWide) {
      const { size } = owners;
      for (const owner of all.flatMap((prepared) => prepared.owners))
        if (owner !== "" && !plan.shares.has(owner)) owners.add(owner);
      if (owners.size > size) return "again";
    }
    // A script cannot add data if one of its shards is out of memory.
    const guesses = this.#findings.rounds?.guesses;
    for (const [shardId, { isFull }] of this.#prepared)
      if (isFull === true && guesses?.isGuessed(shardId) === true && guesses.retract(shardId)) return "next";
    return this.#unsent.size > 0
      ? this.#chooseHome()
      : (this.#objectionOfTrials() ?? this.#objectionOfNames());
  }

  /** A script outside the home has to be tried at the transaction's time, which is known only once all shards are locked. */
  #objectionOfTrials(): AttemptResult | null {
    const { clockMs, rounds } = this.#findings;
    if (rounds === null || (this.attempt.plan.triedShardIds ?? []).length === 0) return null;
    const needs = [...this.#prepared.values()].find((prepared) => prepared.needs != null)?.needs ?? null;
    if (needs === null && rounds.atMs !== 0) return null;
    if (needs === null) rounds.atMs = clockMs;
    else rounds.lacked(needs);
    return "next";
  }

  #objectionOfNames(): AttemptResult | null {
    const { plan, session } = this.attempt;
    const listings = plan.gathering?.listings ?? null;
    if (listings === null) return null;
    const all = Array.from(this.#prepared.values(), ({ listed }) => listed);
    if (all.every((listed) => listed != null) && fitsListing(all.flatMap(({ names }) => names))) return null;
    if (this.#findings.rounds?.guesses.retract("") === true) return "next";
    const keys = [...plan.shares.values()].flatMap((share) =>
      Array.from(share.keys.values(), ({ key }) => key),
    );
    const prefix = prefixToPin(session.keyspace(), [
      ...listings.map(({ key }) => literalPrefixOf(key)),
      ...keys,
    ]);
    return outcomeOfError(
      crossShardErrors.tooManyNames(listingLimits.names, listingLimits.megabytes, prefix),
    );
  }

  #chooseHome(): AttemptResult {
    const { plan, session } = this.attempt;
    const { gathering, home, shares, steps } = plan;
    const { rounds } = this.#findings;
    const sizes = [...this.#prepared].sort(([, one], [, other]) => other.sentBytes - one.sentBytes);
    const best = gathering?.isHomeFixed === true ? home : sizes[0]![0];
    const travellingBytes = sizes.reduce(
      (sum, [id, { sentBytes }]) => sum + (id === best ? 0 : sentBytes),
      0,
    );
    if (travellingBytes <= travelBytesMaxOf(this.attempt)) this.#findings.home = best;
    else if (rounds?.dropGuesses() !== true) {
      if (travellingBytes <= travelBytesMax) return refusalOfReply(this.attempt);
      const keyspace = session.keyspace();
      const calls = foundCalls(session.commands, steps);
      const keys = [...shares.values()].flatMap((share) => share.keys.values().toArray());
      keyspace.counters.prefixes.record(prefixOfCalls(keyspace, calls, keys), "travelled", keyspace.clockMs);
      return outcomeOfError(tooLargeError(keyspace, calls, keys));
    }
    return rounds === null ? "again" : "next";
  }

  *#commit(tried: ReadonlyMap<ShardId, TriedEnding> | null): Task<AttemptResult> {
    const { isWrite, session, plan } = this.attempt;
    this.#assertPrepared();
    const probes = new Map(Array.from(this.#prepared, ([shardId, prepared]) => [shardId, prepared.probes]));
    const verdict = plan.decide(repliesOf(plan.probes, probes));
    const replyBytesMax = homeReplyLimitOf(this.attempt, this.#prepared.values());
    if ((replyBytesMax ?? 0) < 0) return this.#end(refusalOfReply(this.attempt));
    const home = homeForPop(this.attempt, probes, verdict);
    if (home !== null) return ((this.#findings.home = home), this.#end("again"));
    const endings = new Map(
      Array.from(plan.shares.keys(), (shardId) => [
        shardId,
        { ...this.#endingOf(shardId, verdict), ...tried?.get(shardId) },
      ]),
    );
    const args = commitArgs(this.#findings.clockMs, {
      id: this.id,
      endings,
      gathered: this.#gathered(),
      isGathered: plan.gathering !== null,
      allKeys: this.#allKeys(),
      isFull: this.#prepared
        .entries()
        .some(([shardId, { isFull }]) => isFull === true && shardId !== plan.home),
      stubs: plan.gathering?.values == null ? null : this.#stubs,
      growthLimits: growthLimitsOf(this.#prepared),
    });
    this.#renewal.commit(plan.home, args);
    this.#mayBeCommitted = true;
    const answer = yield* this.#askHome({ shardId: plan.home, args, isRepeatable: true, replyBytesMax });
    const decided = decoded(answer, readOutcome);
    const isRefused = decided === null && !isTransient(answer);
    if (answer.kind === "unsent" || isRefused || decided?.needs != null || decided?.outcome === "aborted")
      this.#mayBeCommitted = false;
    if (decided?.needs != null) return this.#afterLack(decided.needs);
    if (decided?.outcome === "aborted") this.#renewal.aborted();
    if (answer.kind === "unsent" || decided?.outcome === "aborted") return this.#end("later");
    // The home has refused it, and so has aborted the transaction or will.
    if (isRefused) return this.#end(withKindOfShortage(answer, this.#prepared.values()));
    if (decided?.outcome !== "committed") return isWrite ? noReply : "later";
    this.#hear(decided.clockMs);
    session.counts.commits++;
    const steps = verdict.runsSteps ? [...plan.steps, ...verdict.late] : verdict.late;
    const known = knownReplies(steps, plan.home, decided);
    // The keys stay locked until their shard has finished, so the client need not wait for that.
    if (known !== null) startTask(this.#finishUnheard(decided, endings));
    const byShard = known ?? (yield* this.#finish(decided, endings));
    // Pipelines keep their throughput. Those of tracking clients do not come here.
    if (plan.isPipeline !== true)
      yield* awaitEvictions(session, this.attempt.checked, this.#writtenShards(known === null));
    if (steps.some(({ shardId }) => !byShard.has(shardId)))
      return isWrite ? outcomeOfError(crossShardErrors.replyLost) : "later";
    return outcomeOf(verdict.merge(repliesOf(steps, byShard)));
  }

  /** If the outcome stays unknown, the participants ask the home for it. Only a pop retries its COMMIT, because the reply has its element. */
  *#askHome(commit: ShardCall): Task<CallOutcome> {
    const { leaveQueue, session } = this.attempt;
    const answer = yield* ask(session, commit);
    this.#renewal.stop();
    if (answer.kind !== "unknown" || session.pop === undefined) return answer;
    leaveQueue?.();
    const later = yield* ask(session, { ...commit, untilMs: session.clock.monotonicMs() + popWaitMsMax });
    return decoded(later, readOutcome) === null ? answer : later;
  }

  #assertPrepared(): void {
    const { clockMs } = this.#findings;
    for (const shardId of this.attempt.plan.shares.keys()) {
      const prepared = this.#prepared.get(shardId);
      assert(prepared?.outcome === "prepared", "every shard to be locked before the COMMIT");
      assert(prepared.clockMs <= clockMs, "a transaction's time not to precede that of any part");
    }
    assert(this.#unsent.size === 0, "the home to get all values that it needs");
  }

  *#writtenShards(haveFinished: boolean): Iterable<WrittenShard> {
    const { home, shares } = this.attempt.plan;
    for (const [shardId, { keys }] of shares)
      yield { shardId, lockedKey: haveFinished || shardId === home ? undefined : keys.values().next().value };
  }

  get #stubs(): readonly Stub[] {
    return [...this.#prepared.values()].flatMap(({ stubbed }) => stubbed?.stubs ?? []);
  }

  /** If guessed values were too large and are needed, the shard that has most of them is the better home. */
  #afterLack(needs: Needs): AttemptResult {
    const findings = this.#findings;
    const { values } = this.attempt.plan.gathering ?? {};
    const withheld = new Set(this.#stubs.map(idOfKey).filter((id) => values?.guessed.has(id) === true));
    const wantsMoreValues = needs.details?.reads.some((key) => withheld.has(idOfKey(key))) === true;
    if (wantsMoreValues)
      findings.home ??= [...this.#prepared].sort(
        ([, one], [, other]) => wantedBytesOf(other) - wantedBytesOf(one),
      )[0]![0];
    findings.rounds!.lacked(needs);
    findings.rounds!.guesses.ran(wantsMoreValues);
    return this.#end("next");
  }

  /** The time of the transaction, once all shards are prepared. */
  get #atMs(): number {
    return this.#findings.rounds?.atMs || this.#findings.clockMs;
  }

  #endingOf(shardId: ShardId, { runsSteps, late }: Verdict): Ending {
    return {
      atMs: this.#atMs,
      runsPart: runsSteps,
      calls: stepsOf(late, shardId),
      pieces: [],
      removed: [],
    };
  }

  #gathered(): readonly Gathered[] {
    const { gathering, home, shares } = this.attempt.plan;
    return [...(gathering === null ? [] : this.#prepared)]
      .filter(([shardId]) => shardId !== home)
      .map(([shardId, { pieces, existing }]) => ({
        shardId,
        keys: [...shares.get(shardId)!.keys.values()],
        pieces,
        existing,
      }));
  }

  #allKeys(): AllKeys | null {
    const { gathering, shares } = this.attempt.plan;
    if (gathering?.listings == null) return null;
    const counts: number[] = [];
    for (const { listed } of this.#prepared.values())
      for (const [dbIndex, count] of listed!.counts.entries())
        counts[dbIndex] = (counts[dbIndex] ?? 0) + count;
    const names = [...this.#prepared].flatMap(([shardId, { listed }]) =>
      listed!.names.filter((name) => !shares.get(shardId)!.keys.has(idOfKey(name))),
    );
    return { counts, names, listings: gathering.listings };
  }

  *#finishUnheard(decided: Outcome, endings: ReadonlyMap<ShardId, Ending>): Task<void> {
    yield* this.#finish(decided, endings);
  }

  /** Returns the replies of each shard that has sent them. */
  *#finish(
    decided: Outcome,
    endings: ReadonlyMap<ShardId, Ending>,
  ): Task<ReadonlyMap<ShardId, readonly string[]>> {
    const { session, plan } = this.attempt;
    assert(decided.outcome === "committed", "only the home's commit to let other shards run their parts");
    const others =
      plan.gathering === null
        ? [...endings]
            .filter(([id]) => id !== plan.home)
            .map(([id, ending]) => [id, endingTexts(ending)] as const)
        : [...decided.endings];
    const answers = yield* askAll(
      session,
      others.map(([shardId, ending]) => ({
        shardId,
        args: finishArgs(this.#findings.clockMs, this.id, ending),
        isRepeatable: true,
        replyBytesMax: plan.isPipeline === true ? session.replyBytesMax : undefined,
      })),
    );
    const outcomes = answers.map((answer) => decoded(answer, readOutcome));
    for (const outcome of outcomes) this.#hear(outcome?.clockMs ?? 0);
    if (others.length > 0 && !outcomes.includes(null))
      session.finished(plan.home, this.id, this.#findings.clockMs);
    const all = [
      [plan.home, decided] as const,
      ...others.map(([shardId], at) => [shardId, outcomes[at]] as const),
    ];
    return new Map(
      all.flatMap(([shardId, outcome]) => (outcome?.replies == null ? [] : [[shardId, outcome.replies]])),
    );
  }

  #end(result: AttemptResult): AttemptResult {
    assert(!this.#mayBeCommitted, "the coordinator to abort only while no COMMIT can take effect");
    const { plan, session } = this.attempt;
    const { clockMs, rounds } = this.#findings;
    this.#renewal.stop();
    const tookMs = session.clock.monotonicMs() - this.#startedMs - this.#longestWaitMs;
    // The time in a lock queue does not count towards the timeout, also if a stall has ended it.
    const availableMs = Math.min(this.#renewal.heardMs, session.clock.monotonicMs()) - this.#startedMs;
    this.#findings.waitedMs += Math.max(0, availableMs - this.#waitedMs);
    if (result !== "next") abortOn(session, this.#asked, this.id, clockMs);
    else rounds!.keep(this.id, this.#asked, tookMs, clockMs);
    if (result === "next" && plan.gathering?.values != null)
      rounds!.freezeTime(plan.gathering.listings !== null, clockMs);
    return result;
  }

  #hear(clockMs: number): void {
    this.#findings.clockMs = Math.max(this.#findings.clockMs, clockMs);
  }
}

function wantedBytesOf({ sentBytes, stubbed }: Prepared): number {
  return sentBytes + (stubbed?.guessedBytes ?? 0);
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
