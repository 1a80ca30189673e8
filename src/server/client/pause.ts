// CLIENT PAUSE: for a while the clients of this node wait with their commands, those that write or all. They count as blocked.

import { stringsOf } from "../../base/argument-views.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import { callsNoWritesScript } from "../../commands/scripting/no-writes.ts";
import { exec } from "../../commands/transactions/session.ts";
import type { CallOutcome } from "../../engine/slots/call-outcome.ts";
import { integerIn } from "../../engine/slots/encoded-replies.ts";
import type { QueuedCommand } from "../../engine/transactions/transaction.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { noWritesWord } from "../../node/requests/leader-questions.ts";
import type { Client } from "./client.ts";

type SentCall = Pick<QueuedCommand, "command" | "sent">;

/** Puts a question to the leader of the home shard. */
export type AskLeader = (args: readonly string[], done: (outcome: CallOutcome) => void) => void;

export class Pause {
  readonly #clock: Clock;
  readonly #changed: (untilMs: number) => void;
  /** Whose commands wait, each with the calls about which the leader has been asked. */
  readonly #clients = new Map<Client, readonly SentCall[] | null>();
  /** The client whose next command the leader has just found to be a read. */
  #exempt: Client | null = null;
  /** Null while there is none. */
  #which: "write" | "all" | null = null;
  #untilMs = 0;
  #timer: Timer | null = null;

  /** `changed` is told until when the pause lasts, in milliseconds since 1970; 0 at its end. */
  constructor(clock: Clock, changed: (untilMs: number) => void = () => undefined) {
    this.#clock = clock;
    this.#changed = changed;
  }

  get isOn(): boolean {
    return this.#which !== null;
  }

  /** A pause under way is made longer, never shorter, and holds no less than before. */
  begin(milliseconds: number, which: "write" | "all"): void {
    const untilMs = this.#clock.monotonicMs() + milliseconds;
    this.#which = this.#which === "all" ? "all" : which;
    if (untilMs <= this.#untilMs) return;
    this.#untilMs = untilMs;
    this.#timer?.cancel();
    this.#timer = this.#clock.after(milliseconds, () => this.end());
    this.#changed(this.#clock.wallMs() + milliseconds);
  }

  end(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#untilMs = 0;
    this.#which = null;
    this.#changed(0);
    const clients = [...this.#clients.keys()];
    this.#clients.clear();
    for (const client of clients) client.wait.isForPause = false;
    for (const client of clients) client.connection.resume();
  }

  /** Whether the client's next command has to wait; it is told when it may go on. A gateway has no scripts, and passes `ask`. */
  holds(client: Client, call: SentCall, keyspace: Keyspace | null, ask: AskLeader | null = null): boolean {
    const isOfReplica =
      client.replica !== null && call.command.scope === "local" && call.command.isSentByReplicas === true;
    if (this.#which === null || isOfReplica) return false;
    const calls = call.command === exec ? client.transaction.queued : [call];
    if (this.#which === "write") {
      const writes = calls.filter((each) => countsAsWrite(each, keyspace));
      if (writes.length === 0 || this.#exempt === client) {
        this.#exempt = null;
        return false;
      }
      if (ask !== null && !this.#clients.has(client)) this.#releaseIfReading(client, writes, ask);
    }
    if (!this.#clients.has(client)) this.#clients.set(client, null);
    client.wait.isForPause = client.wait.isDelayed = true;
    return true;
  }

  /** Lets the client's command run if the leader says that these are all calls of scripts with the flag `no-writes`. */
  #releaseIfReading(client: Client, calls: readonly SentCall[], ask: AskLeader): void {
    if (!calls.every(({ command }) => command.scope === "data" && (command.script ?? "text") !== "text"))
      return;
    this.#clients.set(client, calls);
    const names = calls.flatMap(({ sent }) => stringsOf(sent).slice(0, 2));
    ask([noWritesWord].concat(names), ({ kind, reply }) => {
      if (kind !== "done" || integerIn(reply) !== 1 || this.#clients.get(client) !== calls) return;
      this.#clients.delete(client);
      client.wait.isForPause = false;
      this.#exempt = client;
      client.connection.resume();
      this.#exempt = null;
    });
  }

  /** The client is gone. */
  forget(client: Client): void {
    this.#clients.delete(client);
  }
}

/** By Redis' rule, and not by what enters the log here: SCRIPT LOAD and ACL SETUSER are no writes. */
function countsAsWrite({ command, sent }: SentCall, keyspace: Keyspace | null): boolean {
  if (command.flags.includes("write")) return true;
  if (command.scope !== "data" || command.mayReplicate !== true) return false;
  return keyspace === null || !callsNoWritesScript({ command, args: stringsOf(sent) }, keyspace);
}
