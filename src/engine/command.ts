// What a command is: one object with its metadata ("facts") and one handler. Dispatch, read/write routing, key extraction, COMMAND and its
// subcommands, ACL categories, statistics and the test grammar are derived from the facts. A family's file declares its commands with
// `dataCommand`, `localCommand` or `containerCommand` and exports them in one array; commands/all-commands.ts lists the families.

import type { Arguments } from "../base/argument-views.ts";
import { assert } from "../base/assert.ts";
import type { LevelRules } from "../base/level-rules.ts";
import type { Databases } from "./permissions/database-set.ts";
import type { Login } from "./ports/client-port.ts";
import type { Database } from "../keyspace/database.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import type { LocalContext, DataContext } from "./context.ts";
import { type KeyDeclaration, keyRangeOf, type KeySpec, keySpecsOf } from "./key-specs.ts";
import type { Work } from "./limits/work.ts";
import type { ReplicaHandshake } from "./ports/redis-replicas.ts";
import type { ShardFacts } from "./shard-facts.ts";
import type { Remainder } from "./ports/continuation.ts";
import { type ArgumentSpec, hasFixedLength, parseSyntax, wordCountMin } from "./syntax-line.ts";

/** Redis' command flags, by the names COMMAND INFO prints and in its order. */
export const commandFlags = [
  "write",
  "readonly",
  "denyoom",
  "admin",
  "pubsub",
  "noscript",
  "blocking",
  "loading",
  "stale",
  "skip_monitor",
  "skip_slowlog",
  "asking",
  "fast",
  "no_auth",
  "may_replicate",
  "no_mandatory_keys",
  "no_async_loading",
  "no_multi",
  "movablekeys",
  "allow_busy",
] as const;
export type CommandFlag = (typeof commandFlags)[number];

export type CommandGroup =
  | "bf"
  | "bitmap"
  | "cf"
  | "cluster"
  | "cms"
  | "connection"
  | "generic"
  | "geo"
  | "hash"
  | "hyperloglog"
  | "json"
  | "list"
  | "pubsub"
  | "raft"
  | "scripting"
  | "search"
  | "sentinel"
  | "server"
  | "set"
  | "sorted-set"
  | "stream"
  | "string"
  | "suggestion"
  | "tdigest"
  | "timeseries"
  | "topk"
  | "transactions";

export interface CommandFacts {
  /** Lower case; a subcommand's own word only (`info`, not `client|info`). */
  readonly name: string;
  /** For a subcommand: the name of its container. */
  readonly container?: string | undefined;
  readonly summary: string;
  /** The Redis version that added it, or vlot's version for vlot's own commands. */
  readonly since: string;
  /** What later Redis versions changed in it, oldest first. */
  readonly history?: readonly (readonly [since: string, change: string])[];
  /** The Redis version that deprecated it, and its replacement. */
  readonly deprecated?: { readonly since: string; readonly replacedBy: string };
  /** Only nodes send it; COMMAND DOCS marks it as `syscmd`. */
  readonly internal?: true;
  readonly group: CommandGroup;
  readonly complexity: string;
  /** Count of arguments with the name; negative: at least that many. A subcommand counts its parent's name too. */
  readonly arity: number;
  readonly flags: readonly CommandFlag[];
  /** ACL categories beyond those that follow from group and flags, without `@`. */
  readonly categories?: readonly string[];
  readonly keySpecs: readonly KeySpec[];
  readonly arguments: readonly ArgumentSpec[];
  readonly tips?: readonly string[];
  /** Which of its arguments are channels, and need permission as keys do: the first, all, or all as patterns. Unsubscribing needs none. */
  readonly channels?: "first" | "all" | "patterns";
  /** The databases for which it needs permission, if they do not follow from its keys and categories (permissions/databases.ts). */
  readonly databases?:
    "selected" | "all" | ((args: readonly string[], dbIndex: number) => readonly DatabaseUse[]);
  /** Whether `args[at]` may be a password, which MONITOR and logs of commands hide. A container declares it for its subcommands. */
  isSecret?(args: readonly string[], at: number): boolean;
  /** Nodes send it to each other, so a login with the cluster password may run it regardless of ACL users. */
  readonly isAllowedForNodes?: true;
  /**
   * For a local command, or a container of them, that a client sends to a gateway: whether the gateway runs it itself, or refuses it. By
   * default it runs those that concern the connection, refuses those about the cluster, and has a server run the others.
   */
  readonly onGateway?: "local" | "refused";
  /** For a command that covers all keys or subscribers of a standalone Redis: whether it would cover only one of several shards for this client. */
  coversOneShard?(args: readonly string[], client: ShardedClient): boolean;
  /**
   * The feature level (base/version.ts) that added it. Until the whole cluster runs at that level, a write is refused, and logged scripts,
   * transactions and ACL rules do not know the command (`CommandTable.lookupAt`). Left out for the first release.
   */
  readonly level?: number;
}

/** What a call needs permission for. ACL LOG and DRYRUN show the argument at `position`, which is 0 for the command itself. */
export interface DatabaseUse {
  readonly databases: Databases;
  readonly position: number;
}

/**
 * How the effects of a command are found (effects/effect.ts). They may use only what Redis 7.2 has, and HPEXPIREAT and HPERSIST.
 *
 * - "as-called": the call itself, if it changed a key. Only for a command that does the same on every Redis, at any time, and that never
 *   fails after a change.
 * - "result": each key that it changed is rebuilt or deleted. O(size of these keys).
 * - a function: called after the handler if that changed a key, to add them to `context.effects`.
 * - "from-handler": the handler adds them, if `context.effects.isOn`.
 * - "none": it changes nothing that a Redis replica has, except through the commands that it runs, expiry and eviction.
 */
export type Effects =
  | "as-called"
  | "result"
  | "from-handler"
  | "none"
  | ((context: DataContext, args: readonly string[]) => void);

/**
 * A command on the keyspace: deterministic, synchronous, the same bytes in give the same state and reply on every
 * replica. With `effects` it goes through the log, else it is a linearizable read. `args[0]` is the command's name.
 */
export interface DataCommand extends CommandFacts, ShardFacts {
  readonly scope: "data";
  /** What a script is charged for a call. Required if scripts can call the command ({@link isForScripts}); the table asserts it. */
  readonly work?: Work;
  /** A command goes through the log if it declares these, even if it changes no key. The table asserts that every write does. */
  readonly effects?: Effects;
  /** For a command on independent keys: the part of its effect that concerns the key at `at`, so that a feed shows only matching keys. */
  effectOnKey?(args: readonly string[], at: number): readonly string[];
  /** For a move of one element: its effect as a removal and an insertion, so that a feed rebuilds no collection. Null if they cannot be found from `db`. */
  removalAndInsertion?(args: readonly string[], db: Database): readonly (readonly string[])[] | null;
  /** Whether the call deletes or replaces keys that its arguments do not name. */
  changesUnnamedKeys?(args: readonly string[]): boolean;
  /** Whether its reply can differ between replicas under these rules. Then only read-only scripts may call it. */
  differsBetweenNodes?(rules: LevelRules): boolean;
  /** It needs only the metadata of its keys, which is always in memory, so their values are not prefetched from the tier. */
  readonly ignoresValues?: true;
  /** It exchanges two databases, and is refused when the cluster has several shards. */
  readonly swapsDatabases?: true;
  /** Redis may send it to replicas although it lacks the flag `write`, so CLIENT PAUSE WRITE holds it. */
  readonly mayReplicate?: true;
  /** What keyspace notifications call its changes of values; the command's name when left out. See engine/key-events.ts. */
  readonly event?: string;
  /** Whether a call with these arguments may block. The client's next commands then wait for its reply. */
  waits?(args: readonly string[]): boolean;
  /** For a call that `waits`: where its timeout is, and in what unit. */
  timeoutOf?(args: readonly string[]): { readonly at: number; readonly unitMs: number };
  /**
   * For a write that takes something from its keys: true if this call would find nothing, and change nothing. The leader then runs its
   * handler as a read, and does not log it (node/replica/deferred-pops.ts). It must have no side effects.
   */
  findsNothing?(keyspace: Keyspace, dbIndex: number, args: Arguments): boolean;
  /** Its reply has the seen-times of a stream's consumers, of which the leader may know newer ones than its log. */
  readonly showsSeenTimes?: true;
  /**
   * For a blocking pop whose client has disconnected: puts the popped elements back. `taken` has all strings of the reply, in order.
   * Writes no reply, and drops the elements if the key has another type by now.
   */
  requeue?(context: DataContext, args: readonly string[], taken: readonly string[]): void;
  /** The name or alias of the search index that it reads, if any. The call may answer later (`DataContext.continuation`), so its client's next command waits for it. */
  queriedIndex?(args: readonly string[]): string | undefined;
  /**
   * For a search command: the indexes or aliases whose keys it needs permission for. The first argument when left out. With "new", the
   * first argument names a new index, and the others are its definition.
   */
  readonly namedIndexes?: "new" | ((args: readonly string[]) => readonly string[]);
  /** For a call whose result the client's node turns into the final reply; null for any other call. Not called within MULTI. */
  finishedByClientNode?(args: readonly string[]): Forwarded | null;
  /** A follower forwards it in every follower-mode, because clients send it to any node and follow no redirect for it. */
  readonly isForAnyNode?: true;
  /** A follower that has forwarded it replies only after applying it too, so that the client sees the change there. The client's next command waits for that. */
  readonly isAwaitedHere?: true;
  /** It runs other commands, which are checked against its caller's permissions. */
  readonly runsOthers?: true;
  /** It runs Lua, which its first argument names by the text, by its SHA-1, or by the name of a function. */
  readonly script?: "text" | "sha" | "function";
  /** It loads, lists or removes the scripts that EVALSHA finds, which each shard keeps for itself. */
  readonly managesScripts?: true;
  /** It is MULTI ... EXEC as one command. */
  readonly isTransaction?: true;
  /** It loads Lua code, whose limits feature level 5 has raised. Its log entry records which limits apply (`Caller.mayRunLong`). */
  readonly goesByLevel?: true;
  /** It runs the commands of a live import, which are the only writes that are allowed while the import lasts. */
  readonly bringsData?: true;
  /** Whether a call stores data although `maxmemory` does not refuse it. It is refused while the disk is nearly full. */
  readonly storesData?: (args: readonly string[]) => boolean;
  /** The database to which it adds a key without needing memory, as MOVE does. It is refused if that database has the maximum number of keys. */
  readonly targetDatabase?: (args: readonly string[]) => number;
  /**
   * What a node without a cluster does with it, because redis-cli sends it while it adds a node. "has-none": the node replies with an
   * empty list. "founds": the node first bootstraps a shard without slots, which then stores the data.
   */
  readonly withoutCluster?: "has-none" | "founds";
  /** An equivalent call that is better to log, such as one without readable passwords: the node that received it replaces the arguments with these. */
  beforeLogging?(args: readonly string[]): readonly string[];
  run(context: DataContext, args: readonly string[]): void;
  /** The same function as `run`, if that needs no strings: see {@link onBytes}. */
  readonly runOnBytes?: BytesHandler;
}

/** It must not keep a range, or a key's entry that it has found by one: both are reused for the next command. */
export type BytesHandler = (context: DataContext, args: Arguments) => void;

/** Declares the handler of a frequent command. It gets ranges of the request or the log entry where there are such, and otherwise strings. */
export function onBytes(handler: BytesHandler): {
  readonly run: BytesHandler;
  readonly runOnBytes: BytesHandler;
} {
  return { run: handler, runOnBytes: handler };
}

/**
 * A command about this connection, this node or the cluster: answered by the node that received it, in every state. With flag `write`
 * it sends data commands that do the writing.
 */
export interface LocalCommand extends CommandFacts {
  readonly scope: "local";
  /** It runs at once between MULTI and EXEC, and is not queued. */
  readonly controlsTransaction?: true;
  /**
   * It does not wait for the replies to the earlier commands of its connection, as all other local commands do. It must answer at once, and briefly.
   *
   * - "in-turn": it runs when its reply is the next in order. No later command depends on it, so those do not wait either.
   * - "at-once": it runs before the earlier commands have ended, because later ones depend on it. It may change only what `Client.undo` restores.
   */
  readonly inPipeline?: "in-turn" | "at-once";
  /** The database that the call selects; null if it will fail. */
  selectedDatabase?(args: readonly string[]): number | null;
  /** A Redis replica sends it to report its progress, so CLIENT PAUSE does not hold it for a replica. */
  readonly isSentByReplicas?: true;
  /**
   * It makes no sense in a request that leaves no state behind, as one by HTTP. `for-state`: it changes how the connection's later commands
   * run or are answered. `for-messages`: replies follow without further commands.
   */
  readonly needsConnection?: "for-state" | "for-messages";
  /** It subscribes or unsubscribes. `ends-all`: it does something else, which ends the client's subscriptions. */
  readonly changesSubscriptions?: true | "ends-all";
  /** A subscriber in RESP2 may send it besides those that change subscriptions. */
  readonly isAllowedForSubscribers?: true;
  /** Only a cluster client or tool sends it. Other clients send CLUSTER INFO to find out what the server is. */
  readonly marksClusterClient?: true;
  /**
   * The data command that the leader runs in its place, or null if `run` replies on this node. Must have no side effects: it may be
   * called several times while no leader is reachable.
   */
  forward?(context: LocalContext, args: readonly string[]): Forwarded | null;
  /** It uses this node's keys, or what the node learns by applying the log, so a witness refuses it. */
  readonly needsData?: true | ((args: readonly string[]) => boolean);
  /** Whether the answer depends on users or cluster-wide settings: the node catches up with the leader first (`ClusterPort.catchUp`). */
  readsReplicated?(context: LocalContext, args: readonly string[]): boolean;
  /** The credentials that the call may present. A gateway has a server check them first. */
  loginOf?(args: readonly string[]): Omit<Login, "command"> | null;
  /** The users by which the call selects clients. A gateway knows only some users, and has a server check that the others exist. */
  selectedUsersOf?(args: readonly string[]): readonly string[];
  /** Answers a call from a script, with the same reply on every replica. Without it, the call is refused. */
  runInScript?(context: ScriptCallContext, args: readonly string[]): void;
  run(context: LocalContext, args: readonly string[]): void;
}

/** What a local command may use when a script calls it. */
export interface ScriptCallContext extends Pick<DataContext, "keyspace" | "nowMs" | "reply"> {
  /** The script's selected database. */
  dbIndex: number;
}

/** A client of a node in `standalone` mode, on several shards. */
export interface ShardedClient {
  /** Its commands may use several shards. */
  readonly spansShards: boolean;
  readonly handshake: ReplicaHandshake;
}

/** For `CommandFacts.coversOneShard`, of a command that covers all shards wherever commands can. */
export function unlessSpanning(_args: readonly string[], { spansShards }: ShardedClient): boolean {
  return !spansShards;
}

/** A data command that runs in place of the client's command. */
export interface Forwarded {
  /** Name and arguments of a data command. */
  readonly args: readonly string[];
  /** If it is not that of the client. */
  readonly dbIndex?: number;
  /** Answers the client; `encoded` is the leader's whole reply in the client's protocol, valid only during this call. See `Continuation.leave`. */
  answer(context: LocalContext, encoded: Uint8Array, remainder: Remainder | null): void;
}

/** A command that only leads to its subcommands, such as CLIENT; dispatch goes by the second word. */
export interface ContainerCommand extends CommandFacts {
  readonly scope: "container";
  readonly subcommands: readonly (DataCommand | LocalCommand)[];
  /** The handler for a call without a subcommand, which only COMMAND has. */
  runAlone?(context: LocalContext, args: readonly string[]): void;
}

export type RunnableCommand = DataCommand | LocalCommand;
export type Command = RunnableCommand | ContainerCommand;

/** What a command declares. The remaining facts are derived from it. */
export type Declaration<Of extends Command> = Omit<Of, keyof DeclaredFacts | DerivedFact> & DeclaredFacts;

type DerivedFact = "arguments" | "container" | "keySpecs";

interface DeclaredFacts {
  /** Lower case; `client|info` for a subcommand. */
  readonly name: string;
  /** Its arguments, in the notation of syntax-line.ts. */
  readonly syntax?: string;
  /** One for each key specification that the syntax refers to. */
  readonly keys?: readonly KeyDeclaration[];
  /** Only where Redis' arity does not follow from the syntax. */
  readonly arity?: number;
  /** Without `movablekeys`, which follows from the keys. */
  readonly flags?: readonly Exclude<CommandFlag, "movablekeys">[];
  /** O(1) when left out. */
  readonly complexity?: string;
  /** Keeps a finished command from being spread into a declaration, which would inherit its arity. */
  readonly scope?: never;
}

/** Completes the declaration of a data command. Throws if it is malformed. */
export function dataCommand(declaration: Declaration<DataCommand>): DataCommand {
  return Object.assign({ ...emptyDataCommand }, declaration, derivedFacts(declaration)) as DataCommand;
}

/** Completes the declaration of a local command. Throws if it is malformed. */
export function localCommand(declaration: Declaration<LocalCommand>): LocalCommand {
  return { ...declaration, ...derivedFacts(declaration), scope: "local" };
}

/** Completes the declaration of a container. Throws if a subcommand is declared for another container. */
export function containerCommand(declaration: Declaration<ContainerCommand>): ContainerCommand {
  const { name, subcommands, runAlone } = declaration;
  for (const subcommand of subcommands)
    assert(subcommand.container === name, `a subcommand to be declared as ${name}|${subcommand.name}`);
  const defaults = { arity: runAlone === undefined ? -2 : -1, complexity: "See each subcommand." };
  return { ...declaration, ...derivedFacts({ ...defaults, ...declaration }), scope: "container" };
}

function derivedFacts(
  declaration: DeclaredFacts,
): Pick<CommandFacts, DerivedFact | "arity" | "complexity" | "flags" | "name"> {
  const { name, syntax = "", keys = [], arity, flags = [], complexity = "O(1)" } = declaration;
  const words = name.split("|");
  const specs = parseSyntax(syntax);
  const keySpecs = keySpecsOf(name, keys, specs);
  const count = words.length + wordCountMin(specs);
  return {
    name: words.at(-1)!,
    container: words.at(-2),
    complexity,
    arity: arity ?? (specs.every(hasFixedLength) ? count : -count),
    flags: keyRangeOf(keySpecs).movable ? [...flags, "movablekeys"] : flags,
    keySpecs,
    arguments: specs,
  };
}

/**
 * Gives all data commands the same properties in the same order, so that the JIT compiler sees one shape on the hot path. With a mix of
 * 17 commands, reading 20 properties takes 27 ns instead of 122.
 */
const emptyDataCommand: Record<keyof DataCommand | keyof DeclaredFacts, unknown> = {
  scope: "data",
  name: undefined,
  container: undefined,
  summary: undefined,
  since: undefined,
  history: undefined,
  deprecated: undefined,
  internal: undefined,
  group: undefined,
  complexity: undefined,
  arity: undefined,
  flags: undefined,
  categories: undefined,
  keySpecs: undefined,
  arguments: undefined,
  tips: undefined,
  channels: undefined,
  databases: undefined,
  isSecret: undefined,
  isAllowedForNodes: undefined,
  onGateway: undefined,
  coversOneShard: undefined,
  level: undefined,
  work: undefined,
  effects: undefined,
  effectOnKey: undefined,
  removalAndInsertion: undefined,
  changesUnnamedKeys: undefined,
  differsBetweenNodes: undefined,
  ignoresValues: undefined,
  swapsDatabases: undefined,
  mayReplicate: undefined,
  event: undefined,
  waits: undefined,
  timeoutOf: undefined,
  findsNothing: undefined,
  showsSeenTimes: undefined,
  requeue: undefined,
  queriedIndex: undefined,
  namedIndexes: undefined,
  finishedByClientNode: undefined,
  isForAnyNode: undefined,
  isAwaitedHere: undefined,
  runsOthers: undefined,
  script: undefined,
  managesScripts: undefined,
  isTransaction: undefined,
  goesByLevel: undefined,
  bringsData: undefined,
  storesData: undefined,
  targetDatabase: undefined,
  withoutCluster: undefined,
  beforeLogging: undefined,
  run: undefined,
  runOnBytes: undefined,
  routedBy: undefined,
  usesAllKeys: undefined,
  changesDefinitions: undefined,
  userRules: undefined,
  usedKeys: undefined,
  carriesClock: undefined,
  followsEviction: undefined,
  needsOneShard: undefined,
  keysInDatabases: undefined,
  ignoresSlots: undefined,
  innerCall: undefined,
  carriedCalls: undefined,
  footprint: undefined,
  permitsGateway: undefined,
  restrictedForGateway: undefined,
  decidesTransaction: undefined,
  split: undefined,
  conditional: undefined,
  changesAllShards: undefined,
  readsEachSlot: undefined,
  namesInSlots: undefined,
  textsInSlots: undefined,
  mergeSlots: undefined,
  namePattern: undefined,
  pop: undefined,
  movedEnds: undefined,
  stores: undefined,
  addedBytes: undefined,
  storedType: undefined,
  replayOn: undefined,
  readsLinkedKeys: undefined,
  drawsRandom: undefined,
  syntax: undefined,
  keys: undefined,
};

/** Whether the command is written to the log, with the flag `write` or without it. */
export function goesThroughLog({ effects }: DataCommand): boolean {
  return effects !== undefined;
}

/** Whether scripts can call the command. */
export function isForScripts({ flags, group }: CommandFacts): boolean {
  return !flags.includes("noscript") && group !== "raft";
}

/** Whether only nodes send the command, to themselves or each other: its name is not shown to clients. */
export function isBetweenNodes({ group, internal }: CommandFacts): boolean {
  return group === "raft" && internal === true;
}

/** Whether a call of `command` may have so many arguments, the name included. */
export function fitsArity({ arity }: CommandFacts, count: number): boolean {
  return arity < 0 ? count >= -arity : count === arity;
}
