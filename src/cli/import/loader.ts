// Replaces all data of the target with the keys of the source: from the RDB files of its servers, or by SCAN.

import { randomHex } from "../../base/random.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import { systemRandom } from "../../platform/system-random.ts";
import type { Progress } from "../progress.ts";
import { counted } from "../terminal.ts";
import { commandsOfMaster } from "./call-routing.ts";
import type { FedShards } from "./fed-shards.ts";
import { FollowError } from "./import-errors.ts";
import { clearingCalls, ImportedFile } from "./imported-data.ts";
import { scannedPosition } from "./import-position.ts";
import type { LiveSource, Transfer } from "./live-source.ts";
import { shownAddress } from "./redis-address.ts";
import { scannedRecords, scanWarning } from "./scanned-records.ts";
import type { SourceLayout } from "./source-layout.ts";

/** What becomes one write, which keeps the nodes busy for a millisecond or two. */
export const chunkBytes = 16 * 1024;

/** What all parts of a live import share. */
export interface ImportSettings {
  readonly progress: Progress;
  readonly skipsUnsupported: boolean;
  /** Prints a line. */
  readonly say: (line: string) => void;
}

/** One load into a target that this process has begun to feed. Methods throw FollowError, RedisSourceError, RdbError or DiskError. */
export class Loader {
  readonly #target: FedShards;
  readonly #layout: SourceLayout;
  readonly #settings: ImportSettings;
  readonly #name = randomHex(systemRandom(), 8);
  #writes = 0;

  constructor(target: FedShards, layout: SourceLayout, settings: ImportSettings) {
    this.#target = target;
    this.#layout = layout;
    this.#settings = settings;
  }

  /** Marks the target's data as incomplete: nobody continues or promotes them. */
  async invalidate(): Promise<void> {
    await this.#run([]);
    await this.#target.settle();
  }

  /** Loads the file of each server's transfer. False when a transfer was replaced meanwhile. */
  async loadFiles(sources: readonly LiveSource[], transfers: readonly Transfer[]): Promise<boolean> {
    await this.#clear();
    for (const [server, transfer] of transfers.entries()) {
      const spool = transfer.file!;
      const file = this.#newFile(server);
      while (sources[server]!.transfer === transfer && spool.unreadBytes > 0) {
        const calls = file.take(spool.read(chunkBytes));
        this.#settings.progress.show(spool.appendedBytes - spool.unreadBytes, spool.appendedBytes);
        await this.#store(file, calls);
      }
      if (sources[server]!.transfer !== transfer) return false;
      spool.close();
      file.finish();
      this.#report(server, file);
    }
    return true;
  }

  /** Copies all servers key by key. */
  async scan(): Promise<void> {
    const { progress, say } = this.#settings;
    const { servers } = this.#layout;
    say(scanWarning(servers[0]!));
    await this.#clear();
    for (const [server, source] of servers.entries()) {
      const file = this.#newFile(server);
      for await (const records of scannedRecords(source, progress, say))
        await this.#store(file, file.takeRecords(records));
      this.#report(server, file);
    }
    if (await this.#layout.hasChanged())
      throw new FollowError("the masters or slots of the source have changed during the copy: import again");
    await this.#target.run(scannedPosition, []);
    await this.#target.settle();
  }

  #newFile(server: number): ImportedFile {
    return new ImportedFile(
      (key) => this.#layout.owns(server, key),
      (key) => this.#target.shardOf(key),
    );
  }

  /** No shard may keep a position that could be continued once another has lost its keys. */
  async #clear(): Promise<void> {
    await this.invalidate();
    await this.#run(clearingCalls);
  }

  /** Stores nothing once something is left out that must not be; the rest is still read, so that the error names all of it. */
  async #store(file: ImportedFile, calls: readonly InnerCall[]): Promise<void> {
    if (!this.#settings.skipsUnsupported && file.leftOut !== "") return;
    let chunk: InnerCall[] = [];
    let sizeBytes = 0;
    for (const { dbIndex, args } of calls) {
      const isRepeated = this.#layout.isCluster && args[0] === "FUNCTION";
      chunk.push({ dbIndex, args: isRepeated ? commandsOfMaster(args, () => true)[0]! : args });
      sizeBytes += args.reduce((sum, arg) => sum + arg.length, 0);
      if (sizeBytes < 4 * chunkBytes) continue;
      await this.#run(chunk);
      chunk = [];
      sizeBytes = 0;
    }
    if (chunk.length > 0) await this.#run(chunk);
  }

  #run(calls: readonly InnerCall[]): Promise<void> {
    return this.#target.run(`load ${this.#name} ${++this.#writes}`, calls);
  }

  #report(server: number, { leftOut, writtenBy, keyCount }: ImportedFile): void {
    const { say, skipsUnsupported } = this.#settings;
    if (leftOut !== "" && !skipsUnsupported)
      throw new FollowError(
        `vlot does not support ${leftOut}; --skip-unsupported imports the rest. The data in the cluster is incomplete.`,
      );
    const writer = writtenBy === "" ? "" : `, ${writtenBy}`;
    say(`${shownAddress(this.#layout.servers[server]!)}${writer}: ${counted(keyCount, "key", "keys")}`);
    if (leftOut !== "") say(`Left out: ${leftOut}`);
  }
}
