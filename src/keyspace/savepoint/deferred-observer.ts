// Stands in for a keyspace's observer during a savepoint, so that clients are notified only of changes that are not rolled back.
//
// Only some nodes have an observer, so its memory cannot be charged to the operation. If the notifications do not fit, the observer is told
// at the release that it has missed changes, as when its node has caught up by a snapshot.

import { ChangeEvent, type ChangeOrigin, type KeyChange } from "../change-events.ts";
import type { ChangingCommand, DetailObserver, KeyspaceObserver } from "../keyspace-observer.ts";
import type { Savepoint } from "./savepoint.ts";

/** The notifications may take this share of the memory that the process has left, or so many bytes. */
const spareShare = 1 / 4;
const bytesMaxMin = 4 * 1024 * 1024;
/** What a call takes beside its text. */
const callBytes = 112;

type Method =
  | "begins"
  | "changed"
  | "withheld"
  | "noticed"
  | "database"
  | "missed"
  | "overwrites"
  | "overwritten"
  | "field";

/** One call of the observer, with as many of the fields as it needs. */
interface Call {
  readonly method: Method;
  readonly dbIndex: number;
  readonly text: string;
  readonly change: KeyChange;
  readonly event: string | undefined;
  readonly origin: ChangeOrigin;
  /** For `commandBegins` the command, for a change its expired field, and otherwise a flag. */
  readonly detail: ChangingCommand | string | boolean | null;
}

const replayed = new ChangeEvent();

/** Passes each call on when the savepoint is released. */
export class DeferredObserver implements KeyspaceObserver, DetailObserver {
  readonly #observer: KeyspaceObserver;
  readonly #savepoint: Savepoint;
  /** The last command that has begun, until something is deferred that depends on it. */
  #begun: ChangingCommand | null = null;
  #calls: Call[] = [];
  /** The deferred action that passes on the newest calls, and where those end. Messages come between such runs. */
  #run: { readonly action: () => void; to: number } | null = null;
  #leftBytes: number;

  constructor(observer: KeyspaceObserver, savepoint: Savepoint, spareBytes: number) {
    this.#observer = observer;
    this.#savepoint = savepoint;
    this.#leftBytes = Math.max(bytesMaxMin, spareBytes * spareShare);
  }

  /** All commands of a savepoint run within another, so none has a reply of its own. */
  commandBegins(command: ChangingCommand): void {
    this.#begun = command;
  }

  keyChanged(event: ChangeEvent): void {
    this.#addChange(event.isWithheld ? "withheld" : "changed", event);
  }

  keyNoticed(event: ChangeEvent): void {
    this.#addChange("noticed", event);
  }

  databaseChanged(dbIndex: number): void {
    this.#add(plainCall("database", dbIndex, "", null));
  }

  keyMissed(dbIndex: number, key: string): void {
    this.#add(plainCall("missed", dbIndex, key, null));
  }

  get details(): DetailObserver | null {
    return this.#observer.details == null ? null : this;
  }

  overwriteBegins(hasOtherType: boolean): void {
    this.#add(plainCall("overwrites", 0, "", hasOtherType));
  }

  keyOverwritten(dbIndex: number, key: string, hasOtherType: boolean): void {
    this.#add(plainCall("overwritten", dbIndex, key, hasOtherType));
  }

  fieldChanged(field: string): void {
    this.#add(plainCall("field", 0, field, null));
  }

  /** The observer ignores staged keys. */
  #addChange(
    method: Method,
    { change, dbIndex, event, expiredField, isStaged, key, origin }: ChangeEvent,
  ): void {
    if (!isStaged) this.#add({ method, dbIndex, text: key, change, event, origin, detail: expiredField });
  }

  #add(call: Call): void {
    if (this.#leftBytes < 0) return;
    const command = this.#begun;
    this.#begun = null;
    if (command !== null) this.#add(plainCall("begins", 0, "", command));
    if (this.#leftBytes < 0) return;
    if ((this.#leftBytes -= callBytes + call.text.length) < 0) return this.#giveUp();
    if (this.#run?.action !== this.#savepoint.lastDeferred) this.#beginRun();
    this.#run!.to = this.#calls.push(call);
  }

  #beginRun(): void {
    const from = this.#calls.length;
    const action = (): void => {
      for (let at = from; at < Math.min(run.to, this.#calls.length); at++) this.#pass(this.#calls[at]!);
    };
    const run = (this.#run = { action, to: from });
    this.#savepoint.defer(action);
  }

  #giveUp(): void {
    this.#calls = [];
    this.#savepoint.defer(() => this.#observer.changesMissed?.());
  }

  #pass({ change, dbIndex, detail, event, method, origin, text }: Call): void {
    const observer = this.#observer;
    if (method === "begins") return observer.commandBegins(detail as ChangingCommand, null);
    if (method === "database") return observer.databaseChanged(dbIndex);
    if (method === "missed") return observer.keyMissed(dbIndex, text);
    if (method === "overwrites") return observer.details?.overwriteBegins(detail === true);
    if (method === "overwritten") return observer.details?.keyOverwritten(dbIndex, text, detail === true);
    if (method === "field") return observer.details?.fieldChanged(text);
    replayed.change = change;
    replayed.dbIndex = dbIndex;
    replayed.name = text;
    replayed.event = event;
    replayed.origin = origin;
    replayed.expiredField = detail as string | null;
    replayed.isWithheld = method === "withheld";
    if (method === "noticed") observer.keyNoticed?.(replayed);
    else observer.keyChanged(replayed);
  }
}

function plainCall(method: Method, dbIndex: number, text: string, detail: Call["detail"]): Call {
  return { method, dbIndex, text, change: "changed", event: undefined, origin: "command", detail };
}
