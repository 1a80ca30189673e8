// One client of a history. It sends operations alone, in pipelines, and while earlier ones are open, and connects again when its connection
// has ended. It judges no reply: checker.ts does that afterwards.

import { SeededRandom } from "../../../src/base/random.ts";
import type { ReplyValue } from "../../../src/resp/reply-parser.ts";
import { chance, pick } from "../../differential/generator/values.ts";
import { runSteps, type Steps } from "../gateways/steps.ts";
import { textOf, type VirtualClient } from "../world/virtual-client.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";
import type { Arrivals } from "./arrivals.ts";
import { type CallSource, isFiller } from "./call-source.ts";
import {
  allNotifications,
  type Args,
  commandOf,
  type Connection,
  errorOf,
  type Operation,
  type OperationKind,
  isOnData,
  isShardChannel,
  signatureOf,
  signaturesOf,
  subscribingCommandOf,
  timeoutMsOf,
  keysIn,
  describeOperation,
} from "./operation.ts";
import type { Features } from "./features.ts";
import type { Parts } from "./parts.ts";
import type { Revocation } from "./revocations.ts";

/** What all clients of a history share. */
export interface Audience {
  readonly world: VirtualWorld;
  readonly source: CallSource;
  readonly parts: Parts;
  readonly arrivals: Arrivals;
  readonly clients: Client[];
  readonly connections: Connection[];
  /** Those of the writes whose outcome is not known. */
  readonly openSignatures: Set<string>;
  /** The faults last so many times longer than in the shortest history, and the busy clients are as many times slower. */
  readonly stretch: number;
  /** In percent: how often a client with open operations ends its input, and reads on. */
  readonly halfClosing: number;
  /** Nodes and gateways; with a key, those that do not redirect its commands. */
  targets(key?: string): readonly string[];
  /** Whether the subscribers of that node or gateway get the notifications of all shards, and can use all shard channels. */
  hearsAllShards(target: string): boolean;
  hasAllShardChannels(target: string): boolean;
  /** Whether that node or gateway knows the current leader of its shard. */
  hasLeader(target: string): boolean;
  readonly features: Pick<Features, "hasNotifications" | "login">;
  readonly revocations: Revocation[];
  /** No client sends anything, but blocked ones stay blocked. */
  isPaused: boolean;
  /** The nodes and gateways on which only workers send commands. */
  readonly quietTargets: Set<string>;
  isStopped: boolean;
  /** Is told of each reply. */
  answered?: (operation: Operation) => void;
  sentCount: number;
}

const actions = [
  "command",
  "read",
  "pop",
  "add",
  "transaction",
  "watch",
  "script",
  "publish",
  "subscribe",
  "select",
] as const;
/** Many clients do only one or two things. */
const specialties = [
  ["subscribe"],
  ["subscribe", "publish"],
  ["publish"],
  ["watch"],
  ["add"],
  ["pop", "command"],
  ["pop", "publish"],
] as const;
/** Stale reads show only if reads follow the writes of other clients closely. */
const readerMixes = [["read"], ["read", "read", "command"]] as const;
const missingGroup = /^NOGROUP No such key '(.*)' or consumer group '(.*)' in XREADGROUP/;
const openCountMax = 24;
const rushCount = 4;
/** After so many operations of all clients they are half as fast, so that a long history does not take minutes. */
const halvingCount = 1500;
const pipelinedScriptCount = 40;
/** A node treats a script differently once that has used a key that it does not declare. */
const scriptVariantCount = 30;

export class Client {
  readonly name: string;
  /** What its keys begin with. */
  readonly prefix: string;
  readonly #audience: Audience;
  /** For what it sends, and for when it does, so that a shorter wait changes no later command. */
  readonly #random: SeededRandom;
  readonly #pace: SeededRandom;
  readonly #nextCall: () => Args;
  /** Its own mix, in which an action may be missing or repeated. */
  readonly #actions: readonly (typeof actions)[number][];
  readonly #burstMax: number;
  readonly #pauseMsMax: number;
  /** In percent: how often it waits for its replies, and how often it disconnects while it is blocked. */
  readonly #patience: number;
  readonly #leaving: number;
  /** It closes its connection whenever it has all replies, as a short-lived process does. */
  readonly #isShortLived: boolean;
  /** It sends only commands that may find nothing, one at a time. */
  readonly #isWorker: boolean;
  /** As a worker, it also sends something else soon after each pop, without waiting for that. */
  readonly #reports: boolean;
  readonly #prefersBlocking: boolean;
  #socket: VirtualClient;
  #connection: Connection;
  /** Of the node at the other end. */
  #process;
  /** With the number of replies that come before their own, and the first error among those. */
  #open: { readonly operation: Operation; skippedCount: number; refusal?: ReplyValue | null }[] = [];
  #subscribed = new Set<string>();
  #watch: Operation | null = null;
  /** The calls of the transaction that follows `#watch`. */
  #planned: Args[] | null = null;
  #pop: Args | null = null;
  #dbIndex = 0;
  #wasRedirected = false;
  #hasQuit = false;

  /** A client that `isOccasional` mostly has an idle connection, on which a command can arrive at any stage of a fault. */
  constructor(name: string, audience: Audience, random: SeededRandom, isOccasional: boolean) {
    this.name = name;
    this.#audience = audience;
    this.#random = random;
    this.#pace = new SeededRandom(random.uint32());
    this.prefix = audience.source.prefix(random);
    this.#nextCall = audience.source.drawer(random, this.prefix);
    const isReader = audience.source.hasReaders && chance(random, 50);
    this.#isWorker = !isReader && chance(random, audience.source.workerShare);
    this.#reports = this.#isWorker && chance(random, 25);
    this.#prefersBlocking = chance(random, this.#isWorker && !this.#reports ? 85 : 15);
    const mix = actions.flatMap((action) => Array.from({ length: pick(random, [0, 0, 1, 3]) }, () => action));
    this.#actions = isReader
      ? pick(random, readerMixes)
      : chance(random, isOccasional ? 60 : 20)
        ? pick(random, specialties)
        : ["command", "pop", ...mix];
    this.#burstMax = pick(random, isOccasional ? [1, 1, 2] : [1, 1, 3, 10]);
    this.#pauseMsMax = isReader
      ? pick(random, [40, 150])
      : isOccasional
        ? pick(random, [400, 1500])
        : audience.stretch * pick(random, [15, 40, 60, 150]);
    this.#patience = pick(random, [100, 70, 0, 0]);
    this.#leaving = pick(random, [0, 0, 2]);
    this.#isShortLived = !this.#isWorker && !this.#actions.includes("subscribe") && chance(random, 15);
  }

  start(): void {
    runSteps(this.#audience.world, this.#live());
  }

  /** Its oldest open operation; null if there is none, or that may block for ever. */
  get awaited(): Operation | null {
    const operation = this.#open[0]?.operation ?? null;
    return operation !== null && timeoutMsOf(operation) !== Infinity ? operation : null;
  }

  /** A machine that has lost its power closes no connection, so the client finds that out as by a keepalive. */
  checkConnection(): void {
    if (this.#process !== this.#processOf(this.#connection.target)) this.leave();
  }

  /** The node or gateway on which it waits in a blocking command; null if it does not. */
  get blockedOn(): string | null {
    return this.#isBlocked ? this.#connection.target : null;
  }

  /** Its node or gateway while `sendIfIdle` can send; otherwise null. */
  get idleOn(): string | null {
    return this.#open.length === 0 && this.#dbIndex === 0 && !this.#socket.isOver
      ? this.#connection.target
      : null;
  }

  /** The keys of the pop that it repeats. */
  get polledKeys(): Args {
    return this.#pop === null ? [] : keysIn(this.#pop);
  }

  /** Sends a command besides its own ones. False if it is waiting for a reply, or cannot send that command now. */
  sendIfIdle(args: Args, kind: OperationKind = "command"): boolean {
    return this.#open.length === 0 && this.#dbIndex === 0 && this.#send(kind, [args]) !== null;
  }

  /** Acts a few more times within `withinMs`, whatever its pauses are. */
  rush(withinMs: number): void {
    const act = () => this.#socket.isOver || this.#mustWait() || this.#act();
    for (let left = rushCount; left > 0; left--)
      this.#audience.world.time.after(this.#pace.below(withinMs), act);
  }

  /** If it is idle, it may block without a timeout. */
  blockForLong(): void {
    if (this.#open.length > 0 || !chance(this.#random, this.#isWorker ? 60 : 20)) return;
    const args = this.#nextCallWhere((each) => commandOf(each).waits?.(each) === true);
    const at = commandOf(args).timeoutOf?.(args)?.at;
    if (at !== undefined && commandOf(args).waits(args)) this.#send("command", [args.with(at, "0")]);
  }

  /** As in `VirtualClient`. */
  stopReading(): () => void {
    return this.#socket.stopReading();
  }

  leave(): void {
    if (this.#connection.endedMs < Infinity) return;
    this.#connection.hasLeft = true;
    this.#socket.close();
  }

  *#live(): Steps {
    const random = this.#pace;
    const audience = this.#audience;
    while (!audience.isStopped) {
      this.#connect();
      while (!audience.isStopped && !this.#socket.isOver) {
        this.#act();
        do {
          yield 1 + random.below(this.#pauseMsMax * 2 ** Math.floor(audience.sentCount / halvingCount));
          this.checkConnection();
          if (!audience.isStopped && this.#isBlocked && chance(random, this.#leaving)) this.leave();
          if (audience.halfClosing > 0 && chance(random, audience.halfClosing)) this.#endInput();
        } while (!audience.isStopped && this.#mustWait());
        if (this.#isShortLived && this.#open.length === 0 && !audience.isPaused) this.leave();
      }
      yield 20 + random.below(200);
    }
  }

  #endInput(): void {
    if (this.#open.length > 0 && !this.#audience.isStopped)
      this.#connection.hasEndedInput ||= this.#socket.endInput();
  }

  get #isBlocked(): boolean {
    return this.#open.length > 0 && timeoutMsOf(this.#open[0].operation) !== null;
  }

  #mustWait(): boolean {
    const count = this.#open.length;
    return count > 0 && (this.#isWorker || count > openCountMax || chance(this.#pace, this.#patience));
  }

  #connect(): void {
    const { connections, features, targets, world } = this.#audience;
    const target = pick(this.#random, targets(this.#wasRedirected ? this.prefix : undefined));
    this.#wasRedirected &&= chance(this.#random, 80);
    const protocol = this.#actions.includes("subscribe") ? 3 : pick(this.#random, [2, 3]);
    const name = `${this.name}.${connections.length}`;
    const invalidations = protocol === 3 && chance(this.#random, 40) ? [] : null;
    this.#socket = world.connect(target);
    const { host } = this.#socket;
    this.#connection = {
      name,
      host,
      target,
      protocol,
      operations: [],
      openCount: 0,
      invalidations,
      notifications: [],
      endedMs: Infinity,
      hasLeft: false,
      socket: this.#socket,
    };
    connections.push(this.#connection);
    // A kernel resets a closed connection when more bytes arrive.
    this.#socket.onLateBytes = () => world.network.abandon(host, false);
    this.#process = this.#processOf(target);
    this.#socket.listener = (reply) => (reply === null ? this.#ended() : this.#received(reply));
    this.#subscribed = new Set();
    this.#watch = null;
    this.#dbIndex = 0;
    this.#hasQuit = false;
    for (const args of features.login) this.#send("local", [args]);
    if (protocol === 3) this.#send("local", [["HELLO", "3"]]);
    if (invalidations !== null) this.#send("local", [["CLIENT", "TRACKING", "ON"]]);
    if (protocol === 3 && this.#mayHearNotifications && chance(this.#random, 20))
      this.#toggle(allNotifications);
  }

  #processOf(target: string) {
    return this.#audience.world.machines.find(({ name }) => name === target)?.process;
  }

  #act(): void {
    const { isPaused, isStopped, quietTargets, world } = this.#audience;
    if (isPaused || isStopped) return;
    const isQuiet = quietTargets.has(this.#connection.target);
    if (this.#isWorker && this.#open.length === 0) {
      this.#sendPop();
      if (this.#reports && !isQuiet) world.time.after(this.#pace.below(40), () => this.#report());
    }
    if (this.#isWorker || isQuiet) return;
    for (let left = 1 + this.#random.below(this.#burstMax); left > 0; left--)
      this.#do(pick(this.#random, this.#actions));
  }

  #report(): void {
    if (!this.#audience.isPaused && !this.#audience.isStopped)
      this.#do(pick(this.#random, ["publish", "command"]));
  }

  /** A worker repeats its command for as long as that takes elements or finds none. It creates its consumer group if that is missing. */
  #sendPop(): void {
    const reply = this.#connection.operations.findLast(({ calls }) => calls[0] === this.#pop)?.reply;
    const [, key, group] = missingGroup.exec(reply?.kind === "error" ? reply.text : "") ?? [];
    if (this.polledKeys.includes(key) && chance(this.#random, 80))
      this.#send("command", [["XGROUP", "CREATE", key, group, "0", "MKSTREAM"]]);
    else if (chance(this.#random, reply?.kind === "nil" ? 2 : reply?.kind === "error" ? 100 : 15))
      this.#pop = null;
    for (let left = 100; left > 0 && this.#pop === null; left--) {
      const args = this.#nextCall();
      const { findsNothing, waits } = commandOf(args);
      const suits = left < 20 || (waits?.(args) === true) === this.#prefersBlocking;
      if (findsNothing !== undefined && suits) this.#pop = args;
    }
    if (this.#pop !== null) this.#send("command", [this.#pop]);
  }

  #do(action: (typeof actions)[number]): void {
    if (action === "command") this.#send("command", [this.#nextCall()]);
    else if (action === "read") this.#send("command", [this.#nextRead()]);
    else if (action === "pop") this.#sendPop();
    else if (action === "add") this.#send("command", [this.#nextCallWhere(isFiller)]);
    else if (action === "publish") this.#send("command", [this.#publish()]);
    else if (action === "script") this.#send("command", [this.#script(false)]);
    else if (action === "subscribe") this.#changeSubscription();
    else if (action === "select") this.#select();
    else if (action === "watch" && this.#watch === null) this.#sendWatch();
    else if (this.#send("transaction", this.#planned ?? this.#transactionCalls()) !== null)
      this.#watch = this.#planned = null;
    else this.#planned = null;
  }

  /** A write if the history has hardly any reads. */
  #nextRead(): Args {
    const { hasReaders, readBack } = this.#audience.source;
    if (hasReaders && readBack?.[1].startsWith(this.prefix) === true && chance(this.#random, 60))
      return readBack;
    return this.#nextCallWhere((args) => signatureOf(args, 0) === null && !commandOf(args).waits?.(args));
  }

  /** Any call if none of many is wanted. */
  #nextCallWhere(isWanted: (args: Args) => boolean): Args {
    let args = this.#nextCall();
    for (let left = 30; left > 0 && !isWanted(args); left--) args = this.#nextCall();
    return args;
  }

  #publish(): Args {
    const { hasAllShardChannels, source } = this.#audience;
    return source.publish(this.#random, hasAllShardChannels(this.#connection.target));
  }

  #sendWatch(): void {
    const random = this.#random;
    this.#planned = this.#transactionCalls();
    const keys = [...this.#planned.flatMap(keysIn), this.prefix || pick(random, this.#audience.source.keys)];
    this.#watch = this.#send("watch", [["WATCH", pick(random, keys), pick(random, keys)]]);
  }

  #transactionCalls(): Args[] {
    const { features, source } = this.#audience;
    // Below the rule `fixesPermissions`, a user that is deleted during the commit is denied only the calls of the script.
    const mayRunInPart = source.isForUpgrade && source.hasShards && features.login.length > 0;
    const calls = this.#innerCalls("no_multi");
    return chance(this.#random, 15) && !mayRunInPart ? [...calls, this.#script(true)] : calls;
  }

  #script(isInTransaction: boolean): Args {
    const random = this.#random;
    const variant = chance(random, 50) ? 0 : random.below(scriptVariantCount);
    const form = {
      declaredCount: pick(random, [0, 1, 1, 4, 4, 4]),
      loops: chance(random, 5),
      isInTransaction,
      variant,
    };
    return this.#audience.source.script(this.#innerCalls("noscript"), form);
  }

  /** A long pipeline of short scripts, as a rate limiter sends. */
  sendScripts(): void {
    if (this.#open.length > 0 || this.#audience.isStopped) return;
    const random = this.#random;
    const variant = random.below(scriptVariantCount);
    for (let left = pipelinedScriptCount; left > 0; left--) {
      const [call, other] = this.#innerCalls("noscript").filter((args) => keysIn(args).length === 1);
      const form = { declaredCount: 1, loops: chance(random, 1), isInTransaction: false, variant };
      const more =
        other !== undefined && chance(random, 10) ? [other] : chance(random, 3) ? [this.#publish()] : [];
      if (call !== undefined) this.#send("command", [this.#audience.source.script([call, ...more], form)]);
    }
  }

  #innerCalls(excludedFlag: string): Args[] {
    const random = this.#random;
    const mayPublish = this.#actions.includes("publish");
    const calls = [];
    for (const count = 1 + random.below(4); calls.length < count;) {
      const args = mayPublish && chance(random, 10) ? this.#publish() : this.#nextCall();
      if (!commandOf(args).flags.includes(excludedFlag)) calls.push(args);
    }
    return calls;
  }

  #changeSubscription(): void {
    const { hasAllShardChannels, source } = this.#audience;
    const name = pick(this.#random, [...this.#subscribed, source.channel(this.#random)]);
    if (this.#subscribed.size > 0 && chance(this.#random, 5))
      this.#hasQuit ||= this.#send("local", [["QUIT"]]) !== null;
    else if (this.#mayHearNotifications && chance(this.#random, 25)) this.#toggle(allNotifications);
    else if (!isShardChannel(name) || hasAllShardChannels(this.#connection.target)) this.#toggle(name);
  }

  get #mayHearNotifications(): boolean {
    const { features, hearsAllShards } = this.#audience;
    return features.hasNotifications && hearsAllShards(this.#connection.target);
  }

  #toggle(name: string): void {
    const wasSubscribed = this.#subscribed.delete(name);
    if (!wasSubscribed) this.#subscribed.add(name);
    const kind = wasSubscribed ? "unsubscribe" : "subscribe";
    this.#send(kind, [[subscribingCommandOf(kind, name), name]]);
  }

  #select(): void {
    const dbIndex = pick(this.#random, [0, 0, 1]);
    this.#send("local", [["SELECT", String(dbIndex)]]);
    this.#dbIndex = dbIndex;
  }

  /** Null, without sending anything, if a like write is open or the operation is left out. */
  #send(kind: OperationKind, calls: readonly Args[]): Operation | null {
    const { openSignatures, parts, source, world } = this.#audience;
    const operation: Operation = {
      kind,
      calls,
      dbIndex: this.#dbIndex,
      connection: this.#connection,
      watch: kind === "transaction" ? this.#watch : null,
      sentMs: world.time.nowMs,
      answeredMs: Infinity,
      reply: null,
      lacksLeader: !this.#audience.hasLeader(this.#connection.target),
    };
    const signatures = signaturesOf(operation);
    if (this.#socket.isOver || this.#connection.hasEndedInput === true || this.#hasQuit) return null;
    // As in Redis Cluster, commands for different shards have no order.
    const mayPass = ({ operation: other }) => isOnData(other) && isKeyless(other) !== isKeyless(operation);
    if (source.keepsToSlots && isOnData(operation) && this.#open.some(mayPass)) return null;
    if (signatures.some((each) => openSignatures.has(each))) return null;
    if (isOnData(operation) && !parts.hasNext(this.name, () => describeOperation(operation))) return null;
    for (const signature of signatures) openSignatures.add(signature);
    const sent = kind === "transaction" ? [["MULTI"], ...calls, ["EXEC"]] : calls;
    this.#connection.openCount = this.#open.push({ operation, skippedCount: sent.length - 1 });
    this.#audience.sentCount++;
    this.#audience.arrivals.expect(operation, this.#socket);
    for (const args of sent) this.#socket.send(args, null);
    return operation;
  }

  #received(reply: ReplyValue): void {
    const { openSignatures, world } = this.#audience;
    const connection = this.#connection;
    const { nowMs } = world.time;
    const [name, ...texts] = reply.kind === "push" ? reply.items.map(textOf) : [];
    if (name === "pmessage" && texts[0] === allNotifications)
      return void connection.notifications.push({
        channel: texts[1],
        event: texts[2],
        replyCount: connection.operations.length,
      });
    if (name?.endsWith("message") === true) {
      const message = {
        kind: "message",
        calls: [[texts[0], texts.at(-1)]],
        dbIndex: 0,
        connection,
        watch: null,
        reply,
      };
      return void connection.operations.push({ ...message, sentMs: nowMs, answeredMs: nowMs });
    }
    if (name === "invalidate") {
      const keys = reply.items[1].items?.map(textOf) ?? null;
      return void connection.invalidations.push({ keys, replyCount: connection.operations.length });
    }
    const first = this.#open[0];
    if (first === undefined) throw new Error(`${connection.name} has not asked for ${textOf(reply)}`);
    if (first.skippedCount-- > 0) return void (first.refusal ??= reply.kind === "error" ? reply : null);
    const { operation } = this.#open.shift();
    connection.openCount--;
    // EXEC only says that a command was not queued.
    operation.reply = reply.kind === "error" ? (first.refusal ?? reply) : reply;
    operation.answeredMs = nowMs;
    operation.lacksLeader ||= !this.#audience.hasLeader(connection.target);
    connection.operations.push(operation);
    const mayRunLater = errorOf(operation)?.startsWith("TIMEOUT") === true;
    if (!mayRunLater) for (const signature of signaturesOf(operation)) openSignatures.delete(signature);
    if (
      operation.kind === "command" &&
      reply.kind !== "error" &&
      reply.kind !== "nil" &&
      signaturesOf(operation).length > 0
    )
      this.#audience.source.acknowledged(operation.calls[0]);
    const subscribed = operation.kind === "subscribe" ? operation.calls[0][1] : allNotifications;
    if (subscribed !== allNotifications) this.#audience.source.subscribed(subscribed);
    this.#audience.answered?.(operation);
    const isRedirected = errorOf(operation)?.includes("MOVED ") === true;
    this.#wasRedirected ||= isRedirected;
    // What follows would run as another user, or in another database or protocol.
    if (operation.kind === "local" && (reply.kind === "error" || operation.calls[0][0] === "QUIT"))
      this.leave();
    else if (isRedirected && this.#open.length === 0) this.leave();
  }

  #ended(): void {
    this.#connection.endedMs = this.#audience.world.time.nowMs;
    this.#connection.operations.push(...this.#open.splice(0).map(({ operation }) => operation));
  }
}

function isKeyless({ calls }: Operation): boolean {
  return calls.every((args) => args[0] === "SPUBLISH" || keysIn(args).length === 0);
}
