// Which change of each user and each function library is the newest, where several shards have them in common. Each shard notes that of its
// own changes, and of those that it hears of. The higher edition wins, so all shards come to the same whatever comes late, twice or in another order:
//
//   the time of the log in which it was made, but later than what it changed      then, of two at once, the name of the shard
//
// What is gone has an edition too, for good: else a message from before would bring it back.

import type { DefinitionKind } from "./definitions.ts";

/** Those that all shards have in common: scripts are told to each by its clients. */
export const sharedKinds = [
  "library",
  "user",
  "feed",
  "index",
  "alias",
] as const satisfies readonly DefinitionKind[];
/** One of them. */
export type SharedKind = (typeof sharedKinds)[number];

/** What orders two changes of the same. */
export interface DefinitionVersion {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  /** Id of the shard in whose log it was made. */
  readonly shardId: string;
}

/** A change with the name of what it has changed. */
export interface NamedVersion extends DefinitionVersion {
  readonly kind: SharedKind;
  readonly name: string;
  /** Counts changes on this node. */
  readonly revision: number;
}

/** Whether a definition of that kind is one that shards have in common. */
export function isShared(kind: string): kind is SharedKind {
  return sharedKinds.some((shared) => shared === kind);
}

/** All operations are O(1) but `after`. */
export class DefinitionVersions {
  /** The newest last. */
  readonly #versions = new Map<string, NamedVersion>();
  /** Moves with every change; of this node alone. */
  revision = 0;

  get size(): number {
    return this.#versions.size;
  }

  /** Something is changed by an entry of the shard's own log, at `nowMs` by its clock. */
  changed(kind: SharedKind, name: string, nowMs: number, shardId: string): void {
    const known = this.#versions.get(`${kind} ${name}`);
    this.take(kind, name, { atMs: Math.max(nowMs, (known?.atMs ?? 0) + 1), shardId });
  }

  of(kind: SharedKind, name: string): DefinitionVersion | undefined {
    return this.#versions.get(`${kind} ${name}`);
  }

  /** Whether a change is newer than what is here. */
  isNewer(kind: SharedKind, name: string, { atMs, shardId }: DefinitionVersion): boolean {
    const known = this.#versions.get(`${kind} ${name}`);
    if (known === undefined) return true;
    return atMs === known.atMs ? shardId > known.shardId : atMs > known.atMs;
  }

  /** What is here is of this edition from now on. */
  take(kind: SharedKind, name: string, { atMs, shardId }: DefinitionVersion): void {
    const key = `${kind} ${name}`;
    this.#versions.delete(key);
    this.#versions.set(key, { kind, name, atMs, shardId, revision: ++this.revision });
  }

  /** What has changed behind `revision`, oldest first. */
  *after(revision: number): Generator<NamedVersion, void, undefined> {
    if (revision === this.revision) return;
    for (const version of this.#versions.values()) if (version.revision > revision) yield version;
  }
}
