// False snapshots: of every place, term, configuration and cluster, with contents from true to nonsense, and sent in ways
// that no leader has. Each chunk's checksum is right, and mostly the file's.

import { Packr } from "msgpackr/pack";
import type { SeededRandom } from "../../src/base/random.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks } from "../../src/keyspace/snapshots/snapshot.ts";
import { frameType } from "../../src/peer/frame.ts";
import { encodeChunk } from "../../src/peer/snapshots/snapshot-codec.ts";
import type { Membership } from "../../src/raft/types.ts";
import type { SnapshotHead } from "../../src/storage/snapshots/snapshot-file.ts";
import type { ForgedFrame, Forgery } from "./forgery.ts";
import { snapshotBytes, snapshotIdOf } from "./snapshot-bytes.ts";

const packr = new Packr({ useRecords: false });
const pieceBytes = 200;

export interface SnapshotForgeryOptions {
  readonly random: SeededRandom;
  /** Of whatever is not about snapshots. */
  readonly forgery: Forgery;
  readonly clusterId: string;
  /** The true one. */
  readonly membership: Membership;
}

export class SnapshotForgery {
  readonly #options: SnapshotForgeryOptions;
  readonly #random: SeededRandom;
  readonly #forgery: Forgery;

  constructor(options: SnapshotForgeryOptions) {
    this.#options = options;
    this.#random = options.random;
    this.#forgery = options.forgery;
  }

  /** The frames of one delivery, whole or not. */
  delivery(): ForgedFrame[] {
    const forgery = this.#forgery;
    const head = this.#head();
    const bytes = snapshotBytes(head, this.#chunks());
    if (this.#random.below(12) === 0) bytes[this.#random.below(bytes.length)]! ^= 1;
    let id = snapshotIdOf(head.point, bytes);
    if (this.#random.below(8) === 0) id = { ...id, index: forgery.number(id.index) };
    if (this.#random.below(8) === 0) id = { ...id, term: forgery.number(id.term) };
    if (this.#random.below(12) === 0) id = { ...id, sizeBytes: forgery.number(id.sizeBytes) };
    if (this.#random.below(12) === 0) id = { ...id, checksum: this.#random.uint32() };
    const term = Math.max(forgery.term(), this.#random.below(4) === 0 ? 0 : head.point.term);
    const frames: ForgedFrame[] = [];
    for (let offset = 0; offset < bytes.length; offset += pieceBytes) {
      const at = this.#random.below(40) === 0 ? forgery.number(offset) : offset;
      const fields = encodeChunk({ term, run: 1 + this.#random.below(2), id, offset: at });
      const body = [bytes.subarray(offset, offset + pieceBytes)];
      frames.push({ type: frameType.snapshotChunk, fields, body });
      if (this.#random.below(40) === 0) break;
    }
    return frames;
  }

  /** An answer to a delivery that may or may not be under way. */
  progress(): ForgedFrame {
    const forgery = this.#forgery;
    const fields = [forgery.term(), 1 + this.#random.below(5), this.#random.below(6), forgery.number(500)];
    return { type: frameType.snapshotProgress, fields, body: [] };
  }

  #head(): SnapshotHead {
    const forgery = this.#forgery;
    const { index, term, stampMs, crc } = forgery.place();
    const isFar = this.#random.below(3) === 0;
    const point = {
      index: isFar ? forgery.number(index) : index + this.#random.below(20),
      term: this.#random.below(3) === 0 ? forgery.term() : term,
      stampMs: this.#random.below(4) > 0 ? stampMs : forgery.pick([0, -1, 0.5, Number.NaN, Infinity]),
      crc: this.#random.below(3) === 0 ? this.#random.uint32() : crc,
    };
    const { clusterId: own, membership } = this.#options;
    const configuration = {
      index: this.#random.below(8) === 0 ? forgery.number(index) : 1,
      membership: this.#random.below(3) === 0 ? forgery.membership() : membership,
    };
    const clusterId = forgery.pick([own, own, own, own, own, own, "", "f".repeat(32)]);
    return { point, membership: configuration, owner: { clusterId, nodeId: this.#random.below(2 ** 31) } };
  }

  #chunks(): Uint8Array[] {
    const keyspace = new Keyspace(databaseCount);
    keyspace.beginEntry(1000);
    for (let key = 0; key < 5; key++) keyspace.db(key).set(`forged:${key}`, "v".repeat(key * 50));
    const chunks = [...keyspaceChunks(keyspace)];
    const odd = (): Uint8Array =>
      this.#forgery.pick([
        packr.pack(["keys", [0, 0, 1, 1, 5, -1], Buffer.from("xxxxx")]),
        packr.pack(["text", [2 ** 40], Buffer.from("xxxxx")]),
        packr.pack(["nonsense", [], Buffer.alloc(0)]),
        packr.pack({ __proto__: null, length: 3 }),
        // Arrays of four thousand million elements, and arrays in arrays in arrays.
        Uint8Array.of(0xdd, 0xff, 0xff, 0xff, 0xff),
        new Uint8Array(100_000).fill(0x91),
        Uint8Array.from({ length: 60 }, () => this.#random.below(256)),
      ]);
    switch (this.#random.below(10)) {
      case 0:
        return [odd()];
      case 1:
        return chunks.toSpliced(1 + this.#random.below(chunks.length), 0, odd());
      case 2:
        return chunks.toSpliced(this.#random.below(chunks.length), 1);
      case 3: {
        const at = this.#random.below(chunks.length);
        const chunk = this.#forgery.garbled(chunks[at] as Uint8Array);
        return chunk.length === 0 ? [] : chunks.with(at, chunk);
      }
      default:
        return chunks;
    }
  }
}
