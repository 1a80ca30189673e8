// All of a t-digest but its nodes. A node is a mean and a weight, which is a count of observations. The first nodes are *merged*: a
// compression has sorted them and joined neighbours. The others have been appended since.
//
// The limits decide the results of log entries: changing one needs a new feature level.

import type { PartReader, PartWriter } from "../collections/collection.ts";

/** So that a compression of any nodes is within the budget of a command. */
export const compressionMax = 100_000;
/** All weights together are below this. Beyond 2^53 they are rounded. */
export const weightLimit = 0x8000_0000_0000_0000;
export const nodeBytes = 16;

export class Header {
  readonly compression: number;
  min = Number.MAX_VALUE;
  max = -Number.MAX_VALUE;
  nodeCount = 0;
  mergedCount = 0;
  mergedWeight = 0;
  unmergedWeight = 0;
  compressionCount = 0;

  /** Of an empty digest. `compression` is an integer in `[1, compressionMax]`. */
  constructor(compression: number) {
    this.compression = compression;
  }

  /** Reads what `write` wrote. */
  static read(reader: PartReader): Header {
    const header = new Header(reader.integer("compression of a t-digest", 1, compressionMax));
    header.min = reader.double("minimum of a t-digest");
    header.max = reader.double("maximum of a t-digest");
    header.mergedWeight = reader.integer("weight of a t-digest", 0, weightLimit);
    header.unmergedWeight = reader.integer("weight of a t-digest", 0, weightLimit);
    header.compressionCount = reader.integer("count of compressions", 0, Number.MAX_SAFE_INTEGER);
    header.mergedCount = reader.integer("count of merged nodes", 0, header.capacity);
    header.nodeCount = reader.integer("count of nodes", header.mergedCount, header.capacity);
    return header;
  }

  /** The most nodes that the digest has space for. */
  get capacity(): number {
    return 6 * this.compression + 10;
  }

  /** So many nodes can be appended before a compression is due. */
  get freeCount(): number {
    return this.capacity - 1 - this.nodeCount;
  }

  /** The count of all observations. */
  get weight(): number {
    return this.mergedWeight + this.unmergedWeight;
  }

  /** Counts a node that is appended. */
  countNode(mean: number, weight: number): void {
    if (mean < this.min) this.min = mean;
    if (mean > this.max) this.max = mean;
    this.nodeCount++;
    this.unmergedWeight += weight;
  }

  copy(): Header {
    return Object.assign(new Header(this.compression), this);
  }

  /** Eight numbers, of which the last is the count of the nodes. */
  write(writer: PartWriter): void {
    for (const number of [this.compression, this.min, this.max, this.mergedWeight, this.unmergedWeight])
      writer.number(number);
    for (const count of [this.compressionCount, this.mergedCount, this.nodeCount]) writer.number(count);
  }
}
