// What an `Execution` tells the node that it runs on. Nothing that replicas share may depend on it.

import type { LogLevel } from "../base/logger.ts";
import { type MemoryBudget, unlimitedMemory } from "../base/memory-budget.ts";
import { noReply } from "../resp/no-reply.ts";
import type { Reply } from "../resp/reply.ts";
import type { DeniedCall } from "./call-report.ts";
import { type InnerCalls, unheardCalls } from "./inner-calls.ts";
import type { QueryDefaults } from "./query-defaults.ts";

/** The way from commands that wait to those who asked for them. Most are connected to other nodes: nothing is known here then. */
export interface WaitingAnswers {
  /** Where the answer to the waiting command `waiterId` goes. */
  replyTo(waiterId: number): Reply;
  /** Its user may not run it any more; the error is about to be written. */
  denied(waiterId: number, call: DeniedCall): void;
  /** The waiting command has its answer, written to that reply. */
  resolved(waiterId: number): void;
  /** The blocked command was dropped without a result, and can be retried as `args`. */
  dropped(waiterId: number, args: readonly string[]): void;
  /** The wall clock of this node. How long is left to wait only it can say: the replicated clock stands while nobody writes. */
  wallMs(): number;
}

/** The scripts that were stopped on this node lately, by their ids. */
export interface ScriptStops {
  add(id: string): void;
  has(id: string): boolean;
}

/** What running commands means to this node beyond the state; other replicas do other things then. */
export interface ExecutionEvents {
  readonly waiting: WaitingAnswers;
  /** A message was published; returns how many subscribers of this node got it. */
  published(channel: string, message: string, isSharded: boolean, isRelayed: boolean): number;
  /** Later messages must not reach the user's subscribers that have lost a channel. `loss` is as in permissions/channel-loss.ts. */
  restricted(userId: string, loss: string): void;
  /** The cluster was told something else of its options: all that it was told, by name. */
  settingsChanged(settings: ReadonlyMap<string, string>): void;
  /** A script has something to say in the diagnostic log. */
  logged(level: LogLevel, text: string): void;
  /** A command that runs others gets on with it, which may take long. Called for each of them. */
  progressed(): void;
  /** Is told which command runs, not counting those within it. The user's id is "" for `default` and for the node itself. */
  readonly running?: { began(command: string, userId: string): void; ended(): void } | undefined;
  /** Without it, reads have no time limit. */
  monotonicMs?(): number;
  /** Without it, `builtInQueryDefaults`. */
  queryDefaults?(): QueryDefaults;
  /** Who hears of the commands that run within one whose answer is heard here. */
  innerCalls(): InnerCalls;
  readonly stoppedScripts: ScriptStops;
  readonly memoryBudget: MemoryBudget;
}

/** For a node, or a tool, that has no clients. */
export const noEvents: ExecutionEvents = {
  waiting: {
    replyTo: () => noReply,
    denied: () => undefined,
    resolved: () => undefined,
    dropped: () => undefined,
    wallMs: () => 0,
  },
  published: () => 0,
  restricted: () => undefined,
  settingsChanged: () => undefined,
  logged: () => undefined,
  progressed: () => undefined,
  innerCalls: () => unheardCalls,
  stoppedScripts: { add: () => undefined, has: () => false },
  memoryBudget: unlimitedMemory,
};
