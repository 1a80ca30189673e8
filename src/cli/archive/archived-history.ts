// The history of a shard in an archive, and finding the clusters and shards that an archive has.

import { ArchiveError } from "../../archive/archive-error.ts";
import { Catalog } from "../../archive/catalog.ts";
import { type ArchivedEntry, unpackRecords } from "../../archive/log-objects.ts";
import {
  type LogObject,
  logName,
  partName,
  snapshotName,
  type SnapshotObject,
} from "../../archive/object-names.ts";
import { type Archive, objectBytesMax, ShardArchive } from "../../archive/shard-archive.ts";
import { awaited } from "../../archive/task-promises.ts";
import type { Task } from "../../base/task.ts";
import { type StoredObject, withoutPrefix } from "../../object-store/object-store.ts";
import { type History, prefetchCount, type SnapshotDestination } from "./history.ts";

/** A cluster of one or more shards, from its bootstrap or restore on. */
export interface ArchivedCluster {
  readonly id: string;
  readonly shards: readonly ArchivedHistory[];
}

/** Lists the whole archive. Objects that are not an archive's are ignored. */
export function* archivedClusters(archive: Archive): Task<readonly ArchivedCluster[]> {
  const shape = /^[^/]+\/[^/]+\/(?:log|parts|snapshots)\/\d{16}-/;
  const objects = (yield* awaited(archive.store.list(""))).filter(({ key }) => shape.test(key));
  const clusters = Map.groupBy(objects, ({ key }) => key.split("/", 1)[0] ?? "");
  return [...clusters].map(([id, ofCluster]) => {
    const shards = Map.groupBy(ofCluster, ({ key }) => key.split("/", 2)[1] ?? "");
    return {
      id,
      shards: [...shards].map(
        ([shardId, own]) => new ArchivedHistory(new ShardArchive(archive, `${id}/${shardId}/`), own),
      ),
    };
  });
}

/** See `History`. */
export class ArchivedHistory implements History {
  readonly shard: ShardArchive;
  readonly shardId: string;
  readonly where: string;
  /** As first listed, with names relative to the shard's folder. */
  readonly objects: readonly StoredObject[];
  catalog: Catalog;

  constructor(shard: ShardArchive, objects: readonly StoredObject[]) {
    this.shard = shard;
    this.shardId = shard.folder.split("/")[1] ?? "";
    this.where = shard.urlOf("");
    this.objects = objects.map((object) => withoutPrefix(object, shard.folder));
    this.catalog = Catalog.of(this.objects.map(({ key }) => key));
  }

  *relist(): Task<void> {
    this.catalog = yield* this.shard.catalog();
  }

  *snapshotFile(snapshot: SnapshotObject, { disk, path, passed }: SnapshotDestination): Task<string> {
    const file = disk.create(path, 0);
    try {
      yield* this.readSnapshot(snapshot, (part) => {
        file.write(part, file.sizeBytes);
        passed(part.length);
      });
    } finally {
      file.close();
    }
    return path;
  }

  /** Passes the parts of the snapshot to `take`, and then verifies the whole. */
  *readSnapshot(snapshot: SnapshotObject, take: (part: Uint8Array) => void): Task<void> {
    const name = snapshotName(snapshot);
    const expected = Number(Buffer.from(yield* this.#required(name, [])).toString());
    const usualCount = Math.ceil(snapshot.sizeBytes / objectBytesMax);
    let checksum = 0;
    for (let offset = 0, number = 1; offset < snapshot.sizeBytes; number++) {
      const length = Math.max(0, Math.min(prefetchCount, usualCount - number));
      const next = Array.from({ length }, (_, ahead) => partName(snapshot, number + 1 + ahead));
      const part = yield* this.#required(partName(snapshot, number), next);
      checksum = Bun.hash.crc32(part, checksum);
      offset += part.length;
      take(part);
    }
    if (checksum !== expected)
      throw new ArchiveError("CORRUPT", `the parts of ${this.shard.urlOf(name)} do not match its checksum`);
  }

  *entries(log: LogObject, next: readonly LogObject[]): Task<readonly ArchivedEntry[] | null> {
    const contents = yield* this.shard.read(logName(log), next.map(logName));
    return contents === null ? null : unpackRecords(log, contents, this.nameOf(log));
  }

  nameOf(log: LogObject): string {
    return this.shard.urlOf(logName(log));
  }

  *#required(name: string, next: readonly string[]): Task<Uint8Array> {
    const contents = yield* this.shard.read(name, next);
    if (contents === null) throw new ArchiveError("MISSING", `${this.shard.urlOf(name)} is missing`);
    return contents;
  }
}
