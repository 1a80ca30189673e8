// Applies the replication streams of all servers to all shards. Every write carries the position that the shard has after it. After an
// interruption the shards are at different offsets of a stream: it is read from the lowest, and each shard gets only what lies beyond its own.

import { commandsOfMaster } from "./call-routing.ts";
import type { FedShards } from "./fed-shards.ts";
import { StartOverError } from "./import-errors.ts";
import { ImportedCommands, type Rewrite } from "./imported-data.ts";
import { type ImportPlace, positionText } from "./import-position.ts";
import type { LiveSource, Transfer } from "./live-source.ts";
import { chunkBytes } from "./loader.ts";
import type { SourceLayout } from "./source-layout.ts";

export interface FeedOptions {
  readonly target: FedShards;
  readonly layout: SourceLayout;
  /** One for each server of the layout. */
  readonly sources: readonly LiveSource[];
  readonly transfers: readonly Transfer[];
  /** Where each shard stands in each stream. */
  readonly places: readonly (readonly ImportPlace[])[];
  readonly skipsUnsupported: boolean;
}

interface Stream {
  readonly source: LiveSource;
  readonly transfer: Transfer;
  readonly commands: ImportedCommands;
  readOffset: number;
}

/** Methods throw FollowError, RdbError or DiskError. */
export class StreamFeed {
  readonly #target: FedShards;
  readonly #layoutName: string;
  readonly #streams: readonly Stream[];
  readonly #places: ImportPlace[][];

  constructor({ target, layout, sources, transfers, places, skipsUnsupported }: FeedOptions) {
    this.#target = target;
    this.#layoutName = layout.name;
    this.#places = places.map((ofShard) => [...ofShard]);
    this.#streams = transfers.map((transfer, at) => {
      const { startOffset, dbIndex } = transfer;
      const rewrite: Rewrite = (args) =>
        layout.isCluster ? commandsOfMaster(args, (key) => layout.owns(at, key)) : [args];
      const commands = new ImportedCommands(startOffset, dbIndex, skipsUnsupported, rewrite);
      return { source: sources[at]!, transfer, commands, readOffset: startOffset };
    });
  }

  /** False once a server has begun a full synchronization. */
  get isCurrent(): boolean {
    return this.#streams.every(({ source, transfer }) => source.transfer === transfer);
  }

  get unreadBytes(): number {
    return this.#streams.reduce((sum, { source, readOffset }) => sum + source.receivedOffset - readOffset, 0);
  }

  /** Commands that were left out, and how often; one entry for each server that ran them. */
  get missing(): readonly (readonly [string, number])[] {
    return this.#streams.flatMap(({ commands }) => [...commands.missing]);
  }

  /** Sends the next chunk of each stream. */
  async step(): Promise<void> {
    for (const [at, stream] of this.#streams.entries()) if (this.isCurrent) await this.#send(stream, at);
  }

  /** Writes the positions again, with the servers' present replication IDs. It fails if another import has taken over. */
  async confirm(): Promise<void> {
    for (const [at, { transfer, readOffset }] of this.#streams.entries())
      for (const places of this.#places)
        if (places[at]!.offset <= readOffset) places[at] = { ...places[at]!, id: transfer.id };
    await Promise.all(this.#target.shards.map((shard, at) => shard.run(this.#positionOf(at), [])));
    await this.#target.settle();
  }

  async #send(stream: Stream, index: number): Promise<void> {
    const { source, transfer, commands, readOffset } = stream;
    const ahead = this.#places.map((places) => places[index]!).filter(({ offset }) => offset > readOffset);
    // A new master may not have all that the old one had sent.
    if (ahead.some(({ id }) => id !== transfer.id))
      throw new StartOverError("the source has failed over while the shards were at different offsets");
    const chunk = transfer.commands.read(
      Math.min(chunkBytes, ...ahead.map(({ offset }) => offset - readOffset)),
    );
    stream.readOffset += chunk.length;
    const batch = commands.take(chunk);
    if (batch === null) return;
    const { offset, dbIndex, isAsked } = batch;
    const routed = this.#target.route(batch.calls);
    const behind = [...this.#places.keys()].filter((shard) => this.#places[shard]![index]!.offset < offset);
    let waiting = behind.length;
    const done = (): void => {
      if (--waiting === 0 && source.transfer === transfer) source.used(offset, isAsked);
    };
    await Promise.all(
      behind.map((shard) => {
        this.#places[shard]![index] = { id: transfer.id, offset, dbIndex };
        return this.#target.shards[shard]!.run(this.#positionOf(shard), routed[shard]!, done);
      }),
    );
  }

  #positionOf(shard: number): string {
    return positionText(this.#layoutName, this.#places[shard]!);
  }
}
