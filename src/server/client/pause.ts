// CLIENT PAUSE: for a while the clients of this node wait with their commands, those that write or all. They count as blocked.

import { stringsOf } from "../../base/argument-views.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import { callsNoWritesScript } from "../../commands/scripting/no-writes.ts";
import { exec } from "../../commands/transactions/session.ts";
import type { QueuedCommand } from "../../engine/transactions/transaction.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Client } from "./client.ts";

type SentCall = Pick<QueuedCommand, "command" | "sent">;

export class Pause {
  readonly #clock: Clock;
  readonly #changed: (untilMs: number) => void;
  /** Whose commands wait. */
  readonly #clients = new Set<Client>();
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
    const clients = [...this.#clients];
    this.#clients.clear();
    for (const client of clients) client.wait.isForPause = false;
    for (const client of clients) client.connection.resume();
  }

  /** Whether the client's next command has to wait; it is told when it may go on. */
  holds(client: Client, call: SentCall, keyspace: Keyspace | null): boolean {
    const isOfReplica =
      client.replica !== null && call.command.scope === "local" && call.command.isSentByReplicas === true;
    if (this.#which === null || isOfReplica) return false;
    const calls = call.command === exec ? client.transaction.queued : [call];
    if (this.#which === "write" && !calls.some((each) => countsAsWrite(each, keyspace))) return false;
    this.#clients.add(client);
    client.wait.isForPause = client.wait.isDelayed = true;
    return true;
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
