// The version of each definition that the shards share, such as a user or a function library. Each shard records the versions of
// its own changes, and of those that it learns from other shards. The higher version wins, so all shards converge even if gossip
// arrives late, twice or out of order. Versions are ordered by:
//
//   the log time of the change, raised above that of the version it replaces      then, on a tie, the id of the shard
//
// A deleted definition keeps its version forever, or an older message would bring it back.

import { murmurHash32 } from "../base/murmur-hash.ts";
import type { DefinitionKind } from "./definitions.ts";

/** The kinds of definition that all shards share. Scripts are not among them: clients load those on each shard. */
export const sharedKinds = [
  "library",
  "user",
  "feed",
  "index",
  "alias",
  "synonyms",
  "dictionary",
] as const satisfies readonly DefinitionKind[];
/** A kind of definition that all shards share. */
export type SharedKind = (typeof sharedKinds)[number];

/** Orders two changes of the same definition. */
export interface DefinitionVersion {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  /** The shard in whose log the change was made. */
  readonly shardId: string;
}

/** A version with the kind and name of its definition. */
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

/** All operations except `after` are O(1). */
export class DefinitionVersions {
  /** The newest last. */
  readonly #versions = new Map<string, NamedVersion>();
  /** Rises with every change. Not replicated. */
  revision = 0;
  /** Equal on two nodes, also of different shards, if they have the same version of every user. */
  usersDigest = 0;

  get size(): number {
    return this.#versions.size;
  }

  /** Records a change by an entry of this shard's own log, at `nowMs` by the log's clock. */
  changed(kind: SharedKind, name: string, nowMs: number, shardId: string): void {
    const known = this.#versions.get(`${kind} ${name}`);
    this.take(kind, name, { atMs: Math.max(nowMs, (known?.atMs ?? 0) + 1), shardId });
  }

  of(kind: SharedKind, name: string): DefinitionVersion | undefined {
    return this.#versions.get(`${kind} ${name}`);
  }

  /** Whether the version is newer than the local one. */
  isNewer(kind: SharedKind, name: string, { atMs, shardId }: DefinitionVersion): boolean {
    const known = this.#versions.get(`${kind} ${name}`);
    if (known === undefined) return true;
    return atMs === known.atMs ? shardId > known.shardId : atMs > known.atMs;
  }

  /** Sets the local version of a definition. */
  take(kind: SharedKind, name: string, { atMs, shardId }: DefinitionVersion): void {
    const key = `${kind} ${name}`;
    if (kind === "user")
      this.usersDigest ^= hashOf(name, this.#versions.get(key)) ^ hashOf(name, { atMs, shardId });
    this.#versions.delete(key);
    this.#versions.set(key, { kind, name, atMs, shardId, revision: ++this.revision });
  }

  /** The versions that were set after `revision`, oldest first. */
  *after(revision: number): Generator<NamedVersion, void, undefined> {
    if (revision === this.revision) return;
    for (const version of this.#versions.values()) if (version.revision > revision) yield version;
  }
}

function hashOf(name: string, version: DefinitionVersion | undefined): number {
  return version === undefined ? 0 : murmurHash32(`${name} ${version.atMs} ${version.shardId}`, 0);
}
