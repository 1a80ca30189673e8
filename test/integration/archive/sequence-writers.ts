// A load whose state at any time is known: each writer sets the keys {tag}1, {tag}2 and so on, one after the other, and notes when it sent
// each and when it was acknowledged. A restore to a time must have a prefix of them, between those acknowledged and those sent by then.

import { expect } from "bun:test";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { StateLoader } from "../../../src/state-machine/state-loader.ts";
import { ReadOnlyDisk } from "../../../src/storage/disk/read-only-disk.ts";
import { SnapshotReader } from "../../../src/storage/snapshots/snapshot-file.ts";
import { RespClient } from "../../support/resp-client.ts";

const value = "v".repeat(100);

export class SequenceWriters {
  #writers;
  #running;
  #isStopped = false;

  /** The nodes at `ports` must forward commands. */
  constructor(tags, ports, pauseMs) {
    this.#writers = tags.map((tag) => ({ tag, sentMs: [], acknowledgedMs: [] }));
    this.#running = this.#writers.map((writer, at) => this.#write(writer, ports, at, pauseMs));
  }

  /** How many writes the slowest writer has had acknowledged. */
  get count() {
    return Math.min(...this.#writers.map(({ acknowledgedMs }) => acknowledgedMs.length));
  }

  async stop() {
    this.#isStopped = true;
    await Promise.all(this.#running);
  }

  /** Checks the directory that `vlot restore` has made: it has all that was acknowledged by `fromMs`, and nothing sent after `toMs`. */
  expectRestored(directory, fromMs, toMs = fromMs) {
    const keys = keysIn(directory);
    for (const { tag, sentMs, acknowledgedMs } of this.#writers) {
      const numbers = keys.flatMap((key) =>
        key.startsWith(`{${tag}}`) ? [Number(key.slice(tag.length + 2))] : [],
      );
      expect(numbers.toSorted((one, other) => one - other)).toEqual(numbers.map((_, at) => at + 1));
      expect(numbers.length).toBeGreaterThanOrEqual(acknowledgedMs.filter((atMs) => atMs <= fromMs).length);
      expect(numbers.length).toBeLessThanOrEqual(sentMs.filter((atMs) => atMs <= toMs).length);
    }
  }

  async #write({ tag, sentMs, acknowledgedMs }, ports, first, pauseMs) {
    for (let attempt = first; !this.#isStopped; attempt++) {
      const client = await RespClient.connect(ports[attempt % ports.length], { timeoutMs: 3000 }).catch(
        () => null,
      );
      while (client !== null && !this.#isStopped) {
        sentMs[acknowledgedMs.length] ??= Date.now();
        if (
          (await client.ask("SET", `{${tag}}${acknowledgedMs.length + 1}`, value).catch(() => null)) !== "OK"
        )
          break;
        acknowledgedMs.push(Date.now());
        await Bun.sleep(pauseMs);
      }
      client?.close();
      await Bun.sleep(20);
    }
  }
}

/** The keys of database 0 in a directory that was restored and never started. */
export function keysIn(directory) {
  const folder = join(directory, "node/snapshots");
  const loader = new StateLoader(
    new SnapshotReader(new ReadOnlyDisk(), join(folder, readdirSync(folder)[0])),
  );
  while (loader.step());
  return [...loader.result.keyspace.db(0).listing.storedEntries()].map(({ key }) => key);
}
