// Keeps search indexes from killing their node. Near a limit, a leader refuses writes that add to them. Above it, indexes are suspended:
// they free their memory, and queries go to other nodes or fail with an error that says why. The limit is `search-max-memory`, or what the
// machine has left; it is lowered after two consecutive crashes during a build. index-shortage.ts suspends indexes by measured memory.
//
// The memory of a suspended index returns to the system only later, so a process whose other indexes grow into it can die again. Under the
// lowered limit, large indexes are therefore built one at a time, and the first that does not fit is suspended with those that wait.

import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { type Indexes, indexesOf } from "../../search/indexes.ts";
import type { SearchIndex } from "../../search/search-index.ts";
import type { IndexMarkerFile } from "../../storage/notes/index-marker.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { escapedBytes } from "../../base/byte-strings.ts";
import { describedName } from "../../search/index-names.ts";

export interface IndexMemoryOptions {
  readonly config: Config;
  readonly logger: Logger;
  /** Of the machine or the container. Left out where it is not known. */
  readonly machineBytes?: number | undefined;
  /** Left out where nothing is kept across restarts. */
  readonly indexMarker?: Pick<IndexMarkerFile, "read" | "remove" | "write"> | undefined;
}

/** The cause of the suspensions by index-shortage.ts. */
export const lackOfMemory = "its machine or cgroup has no memory left for it";

const megabyte = 1024 * 1024;
/** What a node needs beside its data and indexes. */
const processBytes = 128 * megabyte;
/** Smaller indexes are never the cause of a lack of memory. */
export const harmlessBytes: number = 16 * megabyte;
/** Of the limit. The rest is for writes that are under way or in scripts, and for the graphs of vectors that are stored already. */
const refusedShare = 0.8;
/** A small index doubles its memory, and a larger one grows by up to so much at once. */
const growthBytes = megabyte;
const deathsMax = 2;
/** The share of the indexes' size at the crash that becomes the new limit. */
const survivableShare = 1 / 2;
/** Of the lowered limit: what all indexes that are not large may take together. */
const smallShare = 1 / 4;
/** With more vectors that wait for their graph, an index counts as being built. */
const graphBacklogMax = 10_000;

/** One for each member. */
export class IndexMemory {
  /** The error reply to writes that add to an index; null while there is memory for them. */
  refusal: string | null = null;
  readonly #options: IndexMemoryOptions;
  readonly #reported = new WeakSet<SearchIndex>();
  #deathCount: number;
  #survivableBytes: number;
  /** `search-max-memory` at the last check. */
  #configuredBytes: number;

  constructor(options: IndexMemoryOptions) {
    const found = options.indexMarker?.read() ?? null;
    this.#options = options;
    this.#configuredBytes = options.config.get("search-max-memory");
    this.#deathCount = found === null ? 0 : found.deathCount + 1;
    this.#survivableBytes = this.#deathCount < deathsMax ? Infinity : found!.indexBytes * survivableShare;
  }

  /** To be called on a clean shutdown. */
  stop(): void {
    this.#options.indexMarker?.remove();
  }

  /** Resumes all indexes if `search-max-memory` has changed, and then returns true. Cheap. */
  followOption(indexes: Indexes): boolean {
    const configuredBytes = this.#options.config.get("search-max-memory");
    if (configuredBytes === this.#configuredBytes) return false;
    this.#configuredBytes = configuredBytes;
    this.#survivableBytes = indexes.limitBytes = Infinity;
    indexes.resume();
    return true;
  }

  /** To be called after each step of indexing. O(indexes). */
  check(keyspace: Keyspace): void {
    const indexes = indexesOf(keyspace);
    const { limitBytes, cause } = this.#limitFor(keyspace);
    indexes.limitBytes = limitBytes;
    let { bytes } = indexes;
    for (; bytes > limitBytes; { bytes } = indexes) {
      const index = toSuspend(indexes.all);
      if (index === undefined) break;
      for (const each of new Set([index, ...this.#largeBuilds(indexes)]))
        each.suspend(`the indexes need more than ${Math.floor(limitBytes)} bytes, ${cause}`);
    }
    for (const index of indexes.all) this.#report(index);
    const fullBytes = Math.min(refusedShare * limitBytes, Math.max(limitBytes / 2, limitBytes - growthBytes));
    const isFull =
      bytes > fullBytes && indexes.all.reduce((sum, index) => sum + usedBytesOf(index), 0) > fullBytes;
    this.#refuse(isFull ? searchErrors.indexesFull(limitBytes, cause) : null);
    this.#mark(
      [...indexes.working].some((index) => index.hasLongWork || isBeingBuilt(index)),
      bytes,
    );
  }

  /** The indexes whose build has to wait for that of another. */
  postponed(indexes: Indexes): readonly SearchIndex[] {
    return this.#largeBuilds(indexes).slice(1);
  }

  /** The largest first. None unless the limit has been lowered. */
  #largeBuilds({ all }: Indexes): readonly SearchIndex[] {
    if (this.#survivableBytes === Infinity) return [];
    const smallBytes = (this.#survivableBytes * smallShare) / all.length;
    return all
      .filter(({ bytes, isBuilding, suspension }) => isBuilding && suspension === null && bytes > smallBytes)
      .sort((one, other) => other.bytes - one.bytes);
  }

  /** How much more the indexes may take. */
  freeBytes(keyspace: Keyspace): number {
    return this.#limitFor(keyspace).limitBytes - indexesOf(keyspace).bytes;
  }

  #limitFor({ residentBytes }: Keyspace): { readonly limitBytes: number; readonly cause: string } {
    const { machineBytes = Infinity } = this.#options;
    const usual =
      this.#configuredBytes > 0
        ? { limitBytes: this.#configuredBytes, cause: "the limit of search-max-memory" }
        : {
            limitBytes: Math.max(harmlessBytes, machineBytes - processBytes - residentBytes),
            cause: "which is what the machine has beside the data",
          };
    if (usual.limitBytes <= this.#survivableBytes) return usual;
    return { limitBytes: this.#survivableBytes, cause: "and the node has died twice while it built them" };
  }

  #refuse(refusal: string | null): void {
    if (refusal !== null && this.refusal === null)
      this.#options.logger.warning(
        "The search indexes are near their memory limit: as a leader, this node refuses writes to indexed keys. Delete documents, drop an index, or raise search-max-memory.",
      );
    this.refusal = refusal;
  }

  #report(index: SearchIndex): void {
    if (index.suspension === null) return void this.#reported.delete(index);
    if (this.#reported.has(index)) return;
    this.#reported.add(index);
    this.#options.logger.warning(
      `Suspended the search index "${escapedBytes(describedName(index.name), 128)}": ${index.suspension}. ` +
        `It is built again ${resumptionOf(index)}.`,
    );
  }

  #mark(isBuilding: boolean, indexBytes: number): void {
    const { indexMarker } = this.#options;
    if (!isBuilding) {
      this.#deathCount = 0;
      indexMarker?.remove();
    } else if (indexBytes > harmlessBytes) indexMarker?.write({ indexBytes, deathCount: this.#deathCount });
  }
}

function resumptionOf({ corruptKey, suspension }: SearchIndex): string {
  if (corruptKey !== null) return "when that key changes";
  if (suspension === lackOfMemory) return "when more memory is free";
  return "when another index is dropped, when search-max-memory changes, and after a restart";
}

/** Whether the index cannot answer queries yet, or its vectors only slowly. */
export function isBeingBuilt({ contents, isBuilding }: SearchIndex): boolean {
  return isBuilding || contents.graphBacklog > graphBacklogMax;
}

/** Without the memory of deleted documents, which new ones take. */
function usedBytesOf({ bytes, contents: { keys } }: SearchIndex): number {
  return (bytes * keys.size) / Math.max(1, keys.idLimit - 1);
}

/** The largest of those that are being built or are taking a large document, since complete ones are in use; or else the largest of all. */
export function toSuspend(all: readonly SearchIndex[]): SearchIndex | undefined {
  const active = all.filter(({ contents, suspension }) => suspension === null && contents.keys.idLimit > 1);
  const building = active.filter(({ isBuilding, unfinishedKey }) => isBuilding || unfinishedKey !== null);
  return (building.length > 0 ? building : active).toSorted((one, other) => one.bytes - other.bytes).at(-1);
}
