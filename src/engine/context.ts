// What a handler gets to work with. A data command sees the keyspace, the entry's time and the entry's randomness and
// nothing else; a local command sees its client, its server and the cluster through the interfaces in `ports`, which the server
// and the node implement. One context is reused for all commands: a handler keeps no reference to it.

import type { GivenArguments } from "../base/argument-views.ts";
import type { ExecutionEvents } from "./execution-events.ts";
import type { ClientPort } from "./ports/client-port.ts";
import type { ServerPort } from "./ports/server-port.ts";
import type { AttemptRunner } from "./slots/attempt-runner.ts";
import type { PartScope } from "./slots/attempts.ts";
import type { MissingKey } from "./slots/missing-keys.ts";
import type { FoundCall } from "./slots/named-keys.ts";
import type { Budget } from "../base/budget.ts";
import type { LogLevel } from "../base/logger.ts";
import type { Random } from "../base/random.ts";
import type { Config } from "../config/config.ts";
import type { Database } from "../keyspace/database.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import type { Caller, Claim, Wait } from "../keyspace/waiters.ts";
import type { Reply } from "../resp/reply.ts";
import type { DeniedCall } from "./call-report.ts";
import type { ClusterPort, CommonClusterPort } from "./ports/cluster-port.ts";
import type { Call } from "./call.ts";
import type { DataCommand } from "./command.ts";
import type { ScriptStops } from "./execution-events.ts";
import type { EffectRecorder } from "./effects/recorder.ts";
import type { FeedWriter } from "./feeds/writer.ts";
import type { InnerCalls } from "./inner-calls.ts";
import type { CommandTable } from "./table.ts";
import type { Continuation } from "./ports/continuation.ts";
import type { QueryDefaults } from "./query-defaults.ts";
import type { Level19Room } from "./limits/level-19-room.ts";
import type { Room } from "./limits/room.ts";
import type { LostKeys } from "./lost-keys.ts";

export interface DataContext {
  readonly reply: Reply;
  readonly keyspace: Keyspace;
  /** The client's selected database. */
  readonly db: Database;
  readonly dbIndex: number;
  /**
   * Milliseconds since 1970, the same on every replica for a write: the entry's stamp. For a read the answering node's
   * clock, never before the keyspace's. Whether a key is expired is decided by the keyspace's clock, not by this.
   */
  readonly nowMs: number;
  /** Seeded from the entry's position for a write. */
  readonly random: Random;
  /** The same on every replica for a write. */
  readonly caller: Caller;
  /** The id of the user who has sent the command, also if it is a read; "" for the default user. */
  readonly user: string;
  /** This node's monotonic clock, by which a read limits its time. A logged command must not use it. */
  monotonicMs(): number;
  /** This node's options. A logged command must not use them. */
  readonly queryDefaults: QueryDefaults;
  /** For a read with `queriedIndex`. Null if it has to answer at once, as within a transaction or a script. */
  readonly continuation: Continuation | null;
  /** The command's limits on work and temporary memory. A BudgetError that leaves `run` becomes its reply. */
  readonly budget: Budget;
  /** What the running operation may use of the machines' memory; not for a read. Handlers use it through `budget`. */
  readonly room: Room;
  /** `room`, or what takes its place below feature level 20. */
  readonly allowance: Room | Level19Room;
  /** The data were above `maxmemory` when the operation began, so Redis would refuse its commands that need memory too. */
  readonly isAboveMaxmemory: boolean;
  readonly commands: CommandTable;
  /** For a command whose `effects` are a function or "from-handler". */
  readonly effects: EffectRecorder;
  readonly feedWriter: FeedWriter;
  /**
   * Runs another data command within this one, with its answer into `reply`; time, chance and caller stay. For
   * transactions and scripts, which ask for permissions themselves. Returns the key for whose lack it was refused, if any.
   */
  execute(command: DataCommand, args: GivenArguments, dbIndex: number, reply: Reply): MissingKey | null;
  /**
   * Runs a command of a pipeline's part like one of its own, at this shard's time: with its own limits, and blocked clients are served
   * after it. A message that it publishes is not relayed, because every shard has that command. It must not wait.
   */
  executeSeparately(call: FoundCall & Pick<Call, "caller" | "isAdmitted">, reply: Reply): void;
  /** For `innerRefusalForLostKey`. */
  readonly lostKeys: LostKeys;
  readonly attempts: AttemptRunner;
  /** The command is in an attempt for a client that sees one server, so it may need any key. */
  readonly spansShards: boolean;
  /** What `run` executes has the time and the caller of `scope`. */
  within<Result>(scope: PartScope, run: () => Result): Result;
  /** That scope while `within` runs; else null. */
  readonly part: PartScope | null;
  /** To be told of commands that this one answers or refuses in the place of running them. */
  readonly innerCalls: InnerCalls;
  /** This command, or one within it, was denied: for ACL LOG on the node of the client. */
  denied(call: DeniedCall): void;
  /** Whether the client tracks keys. `tracked` is then to be told of each key that is read without being named in the arguments. */
  readonly isTracked: boolean;
  tracked(key: string): void;
  /** Whether the command may answer later: not within another, where BLPOP finds nothing at once. */
  readonly mayWait: boolean;
  /** A script makes the call. False below feature level 5, where that made no difference to any command. */
  readonly isForScript: boolean;
  /** Every replica runs the command. Otherwise it is a read, and must change no replicated state. */
  readonly isLogged: boolean;
  /** Of this node alone: a logged command may add to them, and must not depend on them. */
  readonly stoppedScripts: ScriptStops;
  /** Another server has run the command and logged it, with what it decided in the arguments. */
  readonly isImported: boolean;
  /** Its number as a waiter if the command has waited and is tried again; else 0. */
  readonly retriedId: number;
  /** As `Call.returnable`, for the command that is within no other; false for a read. */
  readonly isReturnable: boolean;
  /** That command has changed nothing, and is to be sent again: it gets this error, or if it is returnable it may get no reply. */
  refuseForNow(error: string | null): void;
  /**
   * The command has no answer yet and has changed nothing: it is run again when one of the keys changes, until it answers
   * instead of calling this, or its time is up and the answer is null. For `mayWait` only. With `claim` it is also run again
   * at the time that this names.
   */
  waitFor(wait: Wait, claim?: Claim): void;
  /**
   * Gives a waiting command the answer that `write` writes; null for none, when whoever still wants one has to ask anew. False
   * when it waits no more.
   */
  end(waiterId: number, write: ((reply: Reply) => void) | null): boolean;
  /**
   * To the subscribers of a channel on every node; returns how many got it on this one, which no state may depend on. `isRelayed`: it comes
   * from another shard, and goes to no further one.
   */
  publish(channel: string, message: string, isSharded: boolean, isRelayed?: boolean): number;
  /** That of the command's `Requester`, if it is on this node. */
  readonly innerCallEnded: (() => void) | undefined;
  readonly events: Pick<ExecutionEvents, "restricted" | "settingsChanged">;
  /** To the diagnostic log of the node that answers the command, and of no other. */
  log(level: LogLevel, text: string): void;
  // No configuration: nodes may be configured differently, and must not do different things with the same entry.
}

export interface LocalContext<Cluster extends CommonClusterPort = ClusterPort> {
  readonly reply: Reply;
  readonly client: ClientPort;
  readonly server: ServerPort;
  readonly cluster: Cluster;
  readonly config: Config;
  readonly commands: CommandTable;
}
