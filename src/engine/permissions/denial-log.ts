// What ACL LOG tells: who was refused what on this node, the newest first. The same refusal within a minute is counted, not told
// again. Replicas have nothing to do with it.

import { shortened } from "../../base/byte-strings.ts";

/** `auth`: a wrong name or password. */
export type DenialKind = "command" | "key" | "channel" | "database" | "auth";

/** What was refused, to whom. */
export interface DeniedAttempt {
  readonly kind: DenialKind;
  /** Where the command stood. */
  readonly context: "toplevel" | "multi" | "lua";
  /** The command, key, channel or database. */
  readonly object: string;
  readonly user: string;
  /** The line of CLIENT LIST. */
  readonly client: string;
}

export interface DenialEntry extends DeniedAttempt {
  readonly id: number;
  readonly createdAtMs: number;
  client: string;
  updatedAtMs: number;
  count: number;
}

/** How many entries are looked at for one that says the same, and how long ago that may be. */
const comparedEntriesMax = 10;
const sameForMs = 60_000;
/** Of a name that is kept: who may do next to nothing must not fill the memory with the longest keys that are refused. */
const nameBytesMax = 1024;

export class DenialLog {
  readonly #entriesMax: () => number;
  #entries: DenialEntry[] = [];
  #nextId = 0;

  constructor(entriesMax: () => number) {
    this.#entriesMax = entriesMax;
  }

  /** Newest first. */
  get entries(): readonly DenialEntry[] {
    return this.#entries;
  }

  clear(): void {
    this.#entries = [];
  }

  add(given: DeniedAttempt, nowMs: number, count = 1): void {
    const attempt = {
      ...given,
      object: shortened(given.object, nameBytesMax),
      user: shortened(given.user, nameBytesMax),
    };
    const at = this.#entries.slice(0, comparedEntriesMax).findIndex((entry) => isSame(entry, attempt, nowMs));
    const known = this.#entries[at];
    if (known !== undefined) {
      this.#entries.splice(at, 1);
      known.count += count;
      known.client = attempt.client;
      known.updatedAtMs = nowMs;
      this.#entries.unshift(known);
      return;
    }
    this.#entries.unshift({
      ...attempt,
      id: this.#nextId++,
      createdAtMs: nowMs,
      updatedAtMs: nowMs,
      count,
    });
    this.#entries.length = Math.min(this.#entries.length, this.#entriesMax());
  }
}

function isSame(entry: DenialEntry, { kind, context, object, user }: DeniedAttempt, nowMs: number): boolean {
  return (
    entry.kind === kind &&
    entry.context === context &&
    entry.object === object &&
    entry.user === user &&
    Math.abs(nowMs - entry.updatedAtMs) <= sameForMs
  );
}
