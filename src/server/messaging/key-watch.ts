// What happens to keys, told to those of this node's clients who want to know: as keyspace notifications, and to those who
// cache what they read. It listens only while there is someone, so that others pay nothing.

import { type ChangeEvent, isVisibleToClients } from "../../keyspace/change-events.ts";
import type { ChangingCommand, KeyspaceObserver } from "../../keyspace/keyspace-observer.ts";
import { noReply } from "../../resp/no-reply.ts";
import type { ChangeBuffer } from "./change-buffer.ts";
import { eventsOf } from "../../engine/key-events.ts";
import type { Tracking } from "./tracking.ts";

export interface KeyWatchOptions {
  readonly tracking: Tracking;
  /** notify-keyspace-events */
  readonly eventClasses: () => ReadonlySet<string>;
  /** `isLogged`: every node of the shard publishes the same. */
  readonly publish: (channel: string, message: string, isLogged: boolean) => void;
  /** For the tracking clients of other shards. */
  readonly buffer: Pick<ChangeBuffer, "add" | "interrupt" | "isRead">;
}

export class KeyWatch implements KeyspaceObserver {
  readonly #options: KeyWatchOptions;
  /** The command that makes the changes, and where its reply goes. */
  #command: ChangingCommand | null = null;
  #author: object | null = null;
  #isAllChanged = false;

  constructor(options: KeyWatchOptions) {
    this.#options = options;
  }

  /** Whether anybody wants to know. */
  get isNeeded(): boolean {
    const classes = this.#options.eventClasses();
    return (
      classes.has("K") ||
      classes.has("E") ||
      this.#options.tracking.clientCount > 0 ||
      this.#options.buffer.isRead
    );
  }

  commandBegins(command: ChangingCommand, reply: object | null): void {
    this.#command = command;
    // Where nobody reads the reply, nobody here has sent the command.
    if (reply !== null) this.#author = reply === noReply ? null : reply;
  }

  /** Tells of databases that have changed as a whole: once, though FLUSHALL changes them all. */
  tellAll(): void {
    if (!this.#isAllChanged) return;
    this.#isAllChanged = false;
    this.#options.tracking.allChanged();
  }

  keyChanged(changed: ChangeEvent): void {
    if (!isVisibleToClients(changed)) return;
    const { change, dbIndex, event, key } = changed;
    // Between commands keys expire, which is nobody's doing.
    this.#options.tracking.keyChanged(key, change === "expired" ? null : this.#author);
    if (this.#options.buffer.isRead) this.#options.buffer.add([key]);
    eventsOf(change, event, this.#command, (eventClass, name) =>
      this.#notify(eventClass, name, dbIndex, key),
    );
  }

  keyNoticed(notice: ChangeEvent): void {
    this.keyChanged(notice);
  }

  databaseChanged(): void {
    this.#isAllChanged = true;
    this.#options.buffer.interrupt();
  }

  keyMissed(dbIndex: number, key: string): void {
    this.#notify("m", "keymiss", dbIndex, key);
  }

  #notify(eventClass: string, event: string, dbIndex: number, key: string): void {
    const { eventClasses, publish } = this.#options;
    const classes = eventClasses();
    if (!classes.has(eventClass)) return;
    if (classes.has("K")) publish(`__keyspace@${dbIndex}__:${key}`, event, eventClass !== "m");
    if (classes.has("E")) publish(`__keyevent@${dbIndex}__:${event}`, key, eventClass !== "m");
  }
}
