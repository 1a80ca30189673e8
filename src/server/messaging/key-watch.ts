// What happens to keys, told to those of this node's clients who want to know: as keyspace notifications, and to those who
// cache what they read. It listens only while there is someone, so that others pay nothing.

import type { PassedFrom } from "../../engine/requests/request.ts";
import { type ChangeEvent, isAutomatic, isVisibleToClients } from "../../keyspace/change-events.ts";
import type {
  ChangeSender,
  ChangingCommand,
  DetailObserver,
  KeyspaceObserver,
} from "../../keyspace/keyspace-observer.ts";
import type { ChangeBuffer, Occasion } from "./change-buffer.ts";
import { eventsOf, eventsOfOverwrite } from "../../engine/key-events.ts";
import type { OwnWrite } from "./own-writes.ts";
import { publishSubkeyEvent, subkeyChannels } from "./subkey-events.ts";
import type { Tracking } from "./tracking.ts";

export interface KeyWatchOptions {
  readonly tracking: Tracking;
  readonly nodeId: () => number;
  /** notify-keyspace-events */
  readonly eventClasses: () => ReadonlySet<string>;
  /** The keyspace's. */
  readonly revision: () => number;
  readonly publish: (channel: string, message: string, occasion: Occasion) => void;
  /** Notifications that were due have not been published. */
  readonly eventsMissed: () => void;
  /** For the tracking clients of other shards. */
  readonly buffer: Pick<ChangeBuffer, "add" | "interrupt" | "isRead">;
}

export class KeyWatch implements KeyspaceObserver, DetailObserver {
  details: DetailObserver | null = null;
  readonly #options: KeyWatchOptions;
  /** The command that makes the changes, and whose it is. */
  #command: ChangingCommand | null = null;
  #write: OwnWrite | null = null;
  #origin: PassedFrom | null = null;
  #revisionBefore = 0;
  /** The running command has flushed a database. */
  #isFlushRecorded = false;
  #isFlushed = false;
  #isReplaced = false;
  /** The fields that the next event of a hash concerns; null while no subkey notifications are published. */
  #fields: string[] | null = null;
  /** Of the next change. It is published with that, because readers on other shards skip what has an earlier revision. */
  #overwrite: "none" | "same type" | "other type" = "none";

  constructor(options: KeyWatchOptions) {
    this.#options = options;
    this.classesChanged();
  }

  /** To be called when notify-keyspace-events has changed. */
  classesChanged(): void {
    const classes = this.#options.eventClasses();
    this.#fields = classes.has("h") && subkeyChannels.some((letter) => classes.has(letter)) ? [] : null;
    this.details = this.#fields !== null || classes.has("o") || classes.has("c") ? this : null;
  }

  /** Whether anybody wants to know. */
  get isNeeded(): boolean {
    const classes = this.#options.eventClasses();
    return (
      classes.has("K") ||
      classes.has("E") ||
      this.#fields !== null ||
      this.#options.tracking.clientCount > 0 ||
      this.#options.buffer.isRead
    );
  }

  commandBegins(command: ChangingCommand, reply: object | null, sender?: ChangeSender): void {
    this.#command = command;
    this.#isFlushRecorded = false;
    // The last command may have failed before it announced its change.
    if (this.#fields !== null) this.#fields.length = 0;
    this.#overwrite = "none";
    if (reply === null) return;
    const { nodeId, revision, tracking } = this.#options;
    this.#revisionBefore = revision();
    const origin = sender?.origin ?? null;
    // The object of a request's origin is reused.
    this.#origin = origin === null ? null : { node: origin.node, requestId: origin.requestId };
    if (origin !== null)
      this.#write = origin.node === nodeId() ? tracking.ownWrites.get(origin.requestId) : null;
    else this.#write = tracking.writeOf(sender?.requester?.author ?? null, reply);
  }

  /** Tells of databases that have changed as a whole: once, though FLUSHALL changes them all. */
  tellAll(): void {
    if (this.#isReplaced) this.#options.tracking.changesMissed();
    if (this.#isFlushed) this.#options.tracking.flushed();
    this.#isReplaced = this.#isFlushed = false;
  }

  keyChanged(changed: ChangeEvent): void {
    if (!isVisibleToClients(changed)) return;
    const { change, dbIndex, event, expiredField, key } = changed;
    const { buffer, tracking } = this.#options;
    // Keys expire and are evicted between commands too, which is nobody's doing.
    const isAsked = !isAutomatic(change, event);
    tracking.keyChanged(key, isAsked ? this.#write : null);
    if (buffer.isRead) buffer.add([key], "change", isAsked ? this.#origin : null);
    if (changed.isWithheld) return;
    if (this.#overwrite !== "none") this.keyOverwritten(dbIndex, key, this.#overwrite === "other type");
    this.#overwrite = "none";
    eventsOf(change, event, this.#command, (eventClass, name) => {
      this.#notify(eventClass, name, dbIndex, key);
      if (eventClass !== "h" || this.#fields === null) return;
      const fields = expiredField === null ? this.#fields.splice(0) : [expiredField];
      publishSubkeyEvent(
        { dbIndex, key, event: name, fields },
        this.#options.eventClasses(),
        (channel, message) => this.#publish(channel, message, true),
      );
    });
  }

  overwriteBegins(hasOtherType: boolean): void {
    this.#overwrite = hasOtherType ? "other type" : "same type";
  }

  keyOverwritten(dbIndex: number, key: string, hasOtherType: boolean): void {
    eventsOfOverwrite(hasOtherType, this.#command, (eventClass, name) =>
      this.#notify(eventClass, name, dbIndex, key),
    );
  }

  fieldChanged(field: string): void {
    this.#fields?.push(field);
  }

  keyNoticed(notice: ChangeEvent): void {
    this.keyChanged(notice);
  }

  databaseChanged(): void {
    if (this.#command?.swapsDatabases === true) return this.stateReplaced();
    const { buffer } = this.#options;
    if (buffer.isRead && !this.#isFlushRecorded) buffer.add([]);
    this.#isFlushed = this.#isFlushRecorded = true;
  }

  stateReplaced(): void {
    this.#isReplaced = true;
    this.#options.buffer.interrupt();
  }

  changesMissed(): void {
    this.stateReplaced();
    this.#options.eventsMissed();
  }

  keyMissed(dbIndex: number, key: string): void {
    this.#notify("m", "keymiss", dbIndex, key);
  }

  #notify(eventClass: string, event: string, dbIndex: number, key: string): void {
    const classes = this.#options.eventClasses();
    if (!classes.has(eventClass)) return;
    if (classes.has("K")) this.#publish(`__keyspace@${dbIndex}__:${key}`, event, eventClass !== "m");
    if (classes.has("E")) this.#publish(`__keyevent@${dbIndex}__:${event}`, key, eventClass !== "m");
  }

  #publish(channel: string, message: string, isLogged: boolean): void {
    const { publish, revision } = this.#options;
    publish(channel, message, !isLogged ? "local" : revision() > this.#revisionBefore ? "change" : "logged");
  }
}
