// Takes the commands of this node's clients that use several shards, and answers each of them as one server would.

import { bytesOf } from "../../base/byte-strings.ts";
import { lastingBytesOf } from "../../base/lasting-bytes.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { SliceScheduler } from "../../base/slice-scheduler.ts";
import { startTask, type Task } from "../../base/task.ts";
import { readsIndirectly, type ReportedCall } from "../../engine/call-report.ts";
import { type CallOutcome, unsent } from "../../engine/slots/call-outcome.ts";
import { errorReply, nilArrayReply } from "../../engine/slots/encoded-replies.ts";
import { foundCalls, isTransaction, namedKeysOf } from "../../engine/slots/footprint.ts";
import { transactionOf } from "../../engine/transactions/codec.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { UnheardAnswers } from "../../forwarding/unheard-answers.ts";
import { runScriptWithoutRounds, sortWithoutRounds } from "./without-rounds.ts";
import { forgetArgs } from "../../shard-entries/cross-shard/messages.ts";
import { type FoundCall, isScript } from "../../engine/slots/named-keys.ts";
import { pinnedDatabaseOf } from "../../shard-entries/cross-shard/plan.ts";
import { clusterWideSplitterOf, type Layout } from "../../engine/slots/splits.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import {
  slotOfCall,
  slotsOfCall,
  type SlottedCall,
  usesNamedKeysOnly,
} from "../../engine/slots/ownership.ts";
import { shardReadOf } from "../../commands/search/shard-reads.ts";
import { usesAllShards } from "../../engine/shard-facts.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import { hasHiddenKeys } from "../../engine/keys-of.ts";
import { isPinned, type Pins } from "../../shard-state/pins.ts";
import { levelOfAllShards } from "../../shard-state/remote-levels.ts";
import { hasRemoteShards } from "../../shard-state/sharded-cluster.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { Request, Requester } from "../../engine/requests/request.ts";
import type { ShardEnvironment } from "../member.ts";
import type { RemoteShardProxy } from "../../forwarding/remote-shard-proxy.ts";
import { ReplyLimits } from "../../forwarding/reply-limits.ts";
import { allKeysReaders } from "./all-keys.ts";
import { ConflictQueue } from "./conflict-queue.ts";
import { awaitShardLevels, awaitSlotOwners } from "./gossip-waits.ts";
import { MessageWaits } from "./message-waits.ts";
import { type KeySplit, PipelineBatches } from "./pipeline-batches.ts";
import { runScript } from "./script-runs.ts";
import { readIndex } from "./search.ts";
import { runScriptCommand, ScriptPlaces, shaOf } from "./scripts.ts";
import type { Blocking } from "./blocked-places.ts";
import { runBlocking } from "./blocking.ts";
import type { Session, SessionClient } from "./session.ts";
import type { ShardCalls } from "../shard-calls.ts";
import type { CrossShardCounts } from "./status.ts";
import { runCommand, runTransaction } from "./transaction.ts";

export interface CoordinatorOptions extends Pick<
  ShardEnvironment,
  "clock" | "commands" | "config" | "memoryBudget" | "random"
> {
  readonly proxy: RemoteShardProxy;
  /** As this node has applied it. That of a gateway has no data. */
  readonly keyspace: () => Keyspace;
  /** It has the scripts of its shard. */
  readonly hasScripts: boolean;
  readonly slices: () => SliceScheduler;
  /** As `ClusterPort.catchUp`. */
  readonly catchUp: (done: () => void) => boolean;
  readonly isClosing: () => boolean;
  readonly unheard: Pick<UnheardAnswers, "add" | "isUnheard">;
  readonly calls: Pick<ShardCalls, "ask">;
}

/** On the monotonic clock. */
interface Timing {
  readonly startMs: number;
  /** When a blocking command began to wait. */
  blockedMs: number | null;
}

/** For so long the ids of finished transactions are collected, so that one entry forgets many. */
const forgetDelayMs = 50;

export class Coordinator {
  readonly counts: CrossShardCounts = { commands: 0, commandsMs: 0, reads: 0, commits: 0, retries: 0 };
  readonly scripts = new ScriptPlaces(() => {
    const { definitions, shard } = this.#options.keyspace();
    return { id: this.#options.hasScripts ? (shard?.id ?? "") : null, definitions };
  });
  readonly pipelines = new PipelineBatches((requester) => this.#sessionOf(requester, {}));
  readonly messages: MessageWaits;
  readonly #options: CoordinatorOptions;
  /** A requester has one command here at a time. */
  readonly #open = new Map<Requester, Blocking>();
  readonly #time = { offsetMs: 0 };
  readonly #locking = { orderedUntilMs: 0 };
  readonly #conflicts: ConflictQueue;
  readonly #replyLimits: ReplyLimits;
  readonly #silentShards = new Set<ShardId>();
  readonly #awaitedShards = new Set<ShardId>();
  /** By home. */
  readonly #finished = new Map<ShardId, { readonly ids: string[]; clockMs: number }>();

  constructor(options: CoordinatorOptions) {
    this.#options = options;
    this.messages = new MessageWaits(options);
    this.#conflicts = new ConflictQueue(options.clock);
    this.#replyLimits = new ReplyLimits(options.memoryBudget, options.clock);
  }

  get openCount(): number {
    return this.#open.size + this.pipelines.openCount;
  }

  /** Whether all shards are known to run the commands of pipelines in transactions. */
  get takesPipelines(): boolean {
    return rulesAt(levelOfAllShards(this.#options.keyspace())).commitsPipelines;
  }

  /** Whether they are known to run scripts in those transactions too. */
  get takesPipelinedScripts(): boolean {
    return rulesAt(levelOfAllShards(this.#options.keyspace())).triesPipelines;
  }

  /** Whether those take commands with keys on several shards, and scripts that publish. */
  get widensPipelines(): boolean {
    return rulesAt(levelOfAllShards(this.#options.keyspace())).widensPipelines;
  }

  /** The share of each shard in a call that splits by key; null for other calls, and if a slot has no owner. */
  splitOf(call: FoundCall): KeySplit | null {
    const split = call.command.split?.(call, this.#layout()) ?? null;
    if (split === null || split.steps.length === 0) return null;
    const shares = foundCalls(this.#options.commands, split.steps);
    const isValid =
      shares.length === split.steps.length && split.steps.every(({ shardId }) => shardId !== "");
    return isValid ? { ...split, keys: shares.map(namedKeysOf) } : null;
  }

  /** A call has published a message. If it has scripts, the transactions of pipelines with them include all shards from now on. */
  recordPublishing(call: SlottedCall): void {
    for (const { args } of this.#scriptsIn(call)) this.scripts.recordPublishing(args);
  }

  /**
   * The one shard that has all these keys, or all shards for a PUBLISH, which has none. Null if the keys are on several, a slot has no owner,
   * or the PUBLISH has to be relayed behind earlier ones.
   */
  shardsOf(keys: readonly NamedKey[]): readonly ShardId[] | null {
    if (keys.length === 0) {
      const { ids } = this.#shards();
      return this.messages.hasUnrelayed(ids) ? null : ids;
    }
    const { proxy } = this.#options;
    const [first, ...others] = keys.map(({ dbIndex, key }) =>
      proxy.shardOfSlot(slotOfKey(proxy.pins, dbIndex, key)),
    );
    return first === "" || others.some((other) => other !== first) ? null : [first!];
  }

  /** The shard of a call whose keys are in one slot; else null. O(1) for a request that has been routed. */
  shardOfCall(call: SlottedCall): ShardId | null {
    const { commands, proxy } = this.#options;
    const slot = slotOfCall(commands, call, proxy.pins);
    return typeof slot === "number" ? proxy.shardOfSlot(slot) : null;
  }

  /** Whether a call needs several shards, as far as this node knows. */
  spans(call: SlottedCall): boolean {
    const { commands, proxy } = this.#options;
    const { pins } = proxy;
    if (usesNamedKeysOnly(call.command) && typeof slotOfCall(commands, call, pins) === "number") return false;
    if (usesAllShards(call.command) || sortsByPatterns(call, pins)) return true;
    if (call.command.usesAllKeys !== undefined) return clusterWideSplitterOf(call) !== undefined;
    if (call.command.group === "scripting") {
      if (
        call.command.changesDefinitions === true ||
        call.command.managesScripts === true ||
        this.#lacksScript(call) ||
        (this.mayRunAgain(call) && this.scripts.mayNeedUndeclared(call, pins))
      )
        return true;
    }
    const calls = isTransaction(call) ? foundCalls(commands, transactionOf(call.args)?.calls ?? []) : [];
    if (calls.some(({ command }) => command.usesAllKeys !== undefined && command.swapsDatabases !== true))
      return true;
    if (calls.some((inner) => clusterWideSplitterOf(inner) !== undefined || this.#lacksScript(call, inner)))
      return true;
    if (calls.some((inner) => this.#mayLackKeys(inner, pins)) && this.#hasRemoteShards) return true;
    if (slotOfCall(commands, call, pins) !== "several") return false;
    const [first, ...others] = slotsOfCall(commands, call, pins).map((slot) => proxy.shardOfSlot(slot));
    return others.some((shardId) => shardId !== first);
  }

  /** Whether a call is a script or a transaction with one, and there are other shards whose keys it may reach. */
  mayRunAgain(call: SlottedCall): boolean {
    return isScript(call) ? this.#hasRemoteShards : this.#scriptsIn(call).length > 0;
  }

  /** Whether the outcome says that the call's scripts have lacked keys. From then on, they are coordinated. */
  recordLack(call: SlottedCall, { kind }: CallOutcome): boolean {
    const keyspace = this.#options.keyspace();
    if (kind === "locked" ? !rulesAt(levelOfAllShards(keyspace)).rollsBackScripts : kind !== "lacks-keys")
      return false;
    const scripts = this.#scriptsIn(call);
    for (const { args } of scripts) this.scripts.recordUndeclared(args);
    return scripts.length > 0;
  }

  /** The calls of scripts in a command or transaction; none while there is one shard. */
  #scriptsIn(call: SlottedCall): readonly FoundCall[] {
    if ((!isScript(call) && !isTransaction(call)) || !this.#hasRemoteShards) return [];
    if (isScript(call)) return [call];
    return foundCalls(this.#options.commands, transactionOf(call.args)?.calls ?? []).filter(isScript);
  }

  get #hasRemoteShards(): boolean {
    return hasRemoteShards(this.#options.keyspace().shard);
  }

  #mayLackKeys(call: FoundCall, pins: Pins): boolean {
    return isScript(call) ? this.scripts.mayNeedUndeclared(call, pins) : sortsByPatterns(call, pins);
  }

  /** Whether `inner` is an EVALSHA whose script the shard that gets `call` is not known to have. */
  #lacksScript(call: SlottedCall, inner: SlottedCall = call): boolean {
    const { commands, proxy } = this.#options;
    const sha = shaOf(inner.args);
    if (sha === null) return false;
    const { pins } = proxy;
    const slot = slotOfCall(commands, call, pins);
    const first = slot === "several" ? slotsOfCall(commands, call, pins)[0]! : slot;
    const own = this.#options.keyspace().shard?.id ?? "";
    return !this.scripts.has(first === "none" ? own : proxy.shardOfSlot(first), sha);
  }

  /** The reply comes through `answeredByLeader`, possibly before this returns. */
  submit(request: Request): void {
    const { requester } = request;
    const { clock } = this.#options;
    const timing: Timing = { startMs: clock.monotonicMs(), blockedMs: null };
    const began = (): void => {
      timing.blockedMs = clock.monotonicMs();
      requester.waits?.(request, -1);
    };
    const blocking: Blocking = { began, interrupt: null };
    this.#open.set(requester, blocking);
    startTask(this.#answer(request, blocking, timing));
  }

  /** Ends the waiting of the requester's command; false if it does not wait just now. */
  unblock(requester: Requester, how: "timeout" | "error"): boolean {
    const interrupt = this.#open.get(requester)?.interrupt ?? null;
    interrupt?.(how);
    return interrupt !== null;
  }

  *#answer(request: Request, blocking: Blocking, timing: Timing): Task<void> {
    const { requester } = request;
    const session = this.#sessionOf(requester, request);
    const reply = isTransaction(request)
      ? yield* execute(session, request)
      : yield* runOne(session, request, blocking);
    this.#open.delete(requester);
    request.report?.endParts();
    this.counts.commands++;
    this.counts.commandsMs += (timing.blockedMs ?? this.#options.clock.monotonicMs()) - timing.startMs;
    const { unheard } = this.#options;
    // As on one shard, a client that has only ended its input gets the reply of a command that has not waited.
    const isUnheard = (timing.blockedMs !== null || requester.isClosed) && unheard.isUnheard(request);
    if (isUnheard) unheard.add(request, bytesOf(reply));
    requester.answeredByLeader(
      request,
      lastingBytesOf(isUnheard ? nilArrayReply(requester.reply.protocol) : reply),
    );
  }

  #sessionOf(requester: SessionClient, reported: ReportedCall): Session {
    return {
      ...this.#options,
      slices: this.#options.slices(),
      requester,
      reported,
      counts: this.counts,
      time: this.#time,
      locking: this.#locking,
      conflicts: this.#conflicts,
      replyLimits: this.#replyLimits,
      replyBytesMax: undefined,
      silentShards: this.#silentShards,
      awaitedShards: this.#awaitedShards,
      layout: () => this.#layout(),
      shards: () => this.#shards(),
      scripts: this.scripts,
      finished: (home, id, clockMs) => this.#forgetSoon(home, id, clockMs),
    };
  }

  #layout(): Layout {
    const { keyspace, proxy } = this.#options;
    const { pins, shard } = keyspace();
    // A plan keeps one owner for each slot, even if gossip changes it meanwhile.
    const known = new Map<number, ShardId>();
    return {
      shardOf({ dbIndex, key }) {
        const slot = slotOfKey(pins, dbIndex, key);
        if (!known.has(slot)) known.set(slot, proxy.shardOfSlot(slot));
        return known.get(slot)!;
      },
      get owners() {
        return [...new Set(shard?.table.runs().map(({ owner }) => owner))].filter((owner) => owner !== "");
      },
      pins,
      own: shard?.id ?? "",
    };
  }

  #shards(): ReturnType<Session["shards"]> {
    const { shard } = this.#options.keyspace();
    if (shard === null) return { ids: [], ownedSlots: [] };
    const ownedSlots = shard.table.runs().filter(({ owner }) => owner !== "");
    return { ids: [shard.id, ...shard.remoteShards.keys()], ownedSlots };
  }

  #forgetSoon(home: ShardId, id: string, clockMs: number): void {
    const { calls, clock } = this.#options;
    const finished = this.#finished.get(home) ?? { ids: [], clockMs };
    this.#finished.set(home, finished);
    finished.clockMs = Math.max(finished.clockMs, clockMs);
    if (finished.ids.push(id) > 1) return;
    clock.after(forgetDelayMs, () => {
      this.#finished.delete(home);
      const args = forgetArgs(finished.clockMs, finished.ids);
      calls.ask({ shardId: home, args }, () => undefined);
    });
  }
}

/** SORT with patterns that may name keys of other slots. */
function sortsByPatterns({ command, args, dbIndex }: SlottedCall, pins: Pins): boolean {
  return command.needsOneShard?.(args, pins) === true && hasHiddenKeys(command) && !isPinned(pins, dbIndex);
}

function* knowsShardsFor(session: Session, calls: readonly FoundCall[]): Task<boolean> {
  if (calls.some(isScript) && !(yield* awaitShardLevels(session))) return false;
  const needsAll = calls.some(({ command }) => command.usesAllKeys !== undefined || usesAllShards(command));
  return !needsAll || (yield* awaitSlotOwners(session));
}

function* runOne(session: Session, { args, command, dbIndex }: Request, blocking: Blocking): Task<string> {
  // Plans copy the call with other arguments, which a Request does not allow: its `args` is a getter over its views.
  const call: FoundCall = { command, args, dbIndex };
  if (!(yield* knowsShardsFor(session, [call]))) return unsent.reply;
  if (command.managesScripts === true) return yield* runScriptCommand(session, command.name, args);
  if (sortsByPatterns(call, session.layout().pins))
    return (yield* sortWithoutRounds(session, call)) ?? (yield* runCommand(session, call, []));
  if (shardReadOf(command.name) !== undefined) return yield* readIndex(session, call);
  const reader = command.readsEachSlot && allKeysReaders[command.readsEachSlot];
  const isOnOneShard = pinnedDatabaseOf({ watched: [], calls: [call] }, session.layout().pins) !== null;
  if (reader !== undefined && !isOnOneShard) return yield* reader(session, call);
  if (!isScript(call)) return yield* runBlocking(session, call, blocking);
  return (yield* runScriptWithoutRounds(session, call)) ?? (yield* runScript(session, call));
}

function* execute(session: Session, { args, report }: Request): Task<string> {
  const transaction = transactionOf(args);
  if (transaction === null) return errorReply(errors.syntax);
  const calls = foundCalls(session.commands, transaction.calls);
  if (!(yield* knowsShardsFor(session, calls))) return unsent.reply;
  // For client tracking. The transaction's own changes are announced like any other change.
  if (report?.wantsReads === true && !calls.some(({ command }) => readsIndirectly(command))) {
    const reads = calls.filter(({ command }) => command.flags.includes("readonly"));
    report.reads = { current: reads.flatMap(namedKeysOf).map(({ key }) => key), rewritten: [] };
  }
  const reply = yield* runTransaction(session, { watched: transaction.watched, calls });
  return /^-(OOM|NOPERM|MISCONF The disk) /.test(reply)
    ? errorReply(errorFor.transactionDiscarded(reply.slice(1, -2)))
    : reply;
}
