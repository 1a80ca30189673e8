// MONITOR: connections that are shown each command which clients of this node send, in Redis' format.

import type { Clock } from "../../base/clock.ts";
import { quoted } from "../../base/quoting.ts";
import type { CommandFacts } from "../../engine/command.ts";
import { type MessageTarget, PushMessage } from "./push-message.ts";
import { shownArguments } from "./shown-arguments.ts";

export interface MonitoredClient {
  readonly address: string;
  /** Null for a client that came through TCP. */
  readonly unixPath: string | null;
  readonly dbIndex: number;
}

type MonitoredCommand = Pick<CommandFacts, "name" | "flags">;

/** A command that ran within another. */
export interface MonitoredInnerCall {
  readonly command: MonitoredCommand;
  readonly args: readonly string[];
  readonly dbIndex: number;
  /** Of a script, and not of a transaction. */
  readonly isOfScript: boolean;
}

/** The most calls of one script that are shown, because they are kept in memory until it ends. */
const innerCallsMax = 10_000;

/** The clients in MONITOR mode. */
export class Monitors {
  readonly #targets = new Set<MessageTarget>();
  readonly #clock: Clock;
  /** The inner commands of the running or the last command, in the order in which they began. */
  #inner: MonitoredInnerCall[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(target: MessageTarget): void {
    this.#targets.add(target);
  }

  remove(target: MessageTarget): void {
    this.#targets.delete(target);
  }

  /** Shows a command of `client` that has run, unless it is an admin command, which may hold secrets. Cheap without monitors. */
  show(client: MonitoredClient, command: MonitoredCommand, args: readonly string[]): void {
    if (this.#targets.size === 0) return;
    const from = client.unixPath === null ? client.address : `unix:${client.unixPath}`;
    this.#show(`${client.dbIndex} ${from}`, command, args);
  }

  get isWatched(): boolean {
    return this.#targets.size > 0;
  }

  /** An inner command begins while there are monitors. It is kept for `showInner`. */
  recordInner(call: MonitoredInnerCall): void {
    if (this.#inner.length < innerCallsMax) this.#inner.push(call);
  }

  /** Shows what has run within a command of `client`. */
  showInner(client: MonitoredClient): void {
    while (this.#inner.length > 0) this.showNextInner(client);
  }

  /** As `showInner`, for the first command that was not shown yet, with what it has called if it is a script. */
  showNextInner({ address, unixPath }: MonitoredClient): void {
    const next = this.#inner.findIndex(({ isOfScript }, at) => at > 0 && !isOfScript);
    const shown = this.#inner.splice(0, next < 0 ? this.#inner.length : next);
    for (const { command, args, dbIndex, isOfScript } of shown) {
      if (isOfScript) this.#show(`${dbIndex} lua`, command, args);
      else this.show({ address, unixPath, dbIndex }, command, args);
    }
  }

  /** Removes the inner commands that wait to be shown, and returns them. */
  takeInner(): readonly MonitoredInnerCall[] {
    return this.#inner.splice(0);
  }

  /** How many inner commands wait to be shown. */
  get innerCount(): number {
    return this.#inner.length;
  }

  /** Drops all but the first `keptCount`. */
  forgetInner(keptCount: number = 0): void {
    if (this.#inner.length > keptCount) this.#inner.length = keptCount;
  }

  /** `source` is the database and the client's address. */
  #show(source: string, command: MonitoredCommand, args: readonly string[]): void {
    if (command.flags.includes("admin")) return;
    const micros = Math.floor(this.#clock.wallMs() * 1000);
    const time = `${Math.floor(micros / 1e6)}.${String(micros % 1e6).padStart(6, "0")}`;
    const shown = shownArguments(args).map(quoted).join(" ");
    const message = new PushMessage((reply) => reply.simple(`${time} [${source}] ${shown}`));
    for (const target of this.#targets) target.send(message);
  }
}
