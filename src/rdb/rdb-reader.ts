// Reads a file of Redis or Valkey record by record while its bytes arrive: `push` a chunk, take records with `next` until it gives
// null, and so on; `finish` when there are no more chunks. Memory is bounded by a chunk and the largest single value.
//
// The file is an RDB file, or an append-only one: commands, which may have an RDB file before them. What else stands behind an RDB
// file is passed over: `redis-cli --rdb -` leaves the mark there with which a server ends its transfer.
//
// Measured with a million keys of 100-byte values (test/bench/rdb.ts): 1.0 s of processor time to read, 3 s to import.

import { assert } from "../base/assert.ts";
import { opcode, versionMax, type Writer } from "../values/rdb/opcodes.ts";
import { RdbError } from "../values/rdb/rdb-error.ts";
import { RdbInput, type Steps } from "../values/rdb/rdb-input.ts";
import type { Value } from "../values/value.ts";
import { beginsCommands, type LoggedCommand, readCommands } from "./logged-commands.ts";
import { readLength, readString, skipString } from "../values/rdb/strings.ts";
import { fileFormats } from "./value-formats.ts";
import { skipKeyMetadata, skipModuleData } from "../values/rdb/module.ts";
import type { LeftOut } from "../values/rdb/value-format.ts";

export interface RdbKey {
  readonly kind: "key";
  readonly database: number;
  readonly key: string;
  readonly value: Value | LeftOut;
  /** The deadline, milliseconds since 1970; null = none. */
  readonly expireAtMs: number | null;
  /** Since the last access; null when the file does not say. */
  readonly idleSeconds: number | null;
}

export type RdbRecord =
  | RdbKey
  /** What the server that wrote the file says of itself: `redis-ver`, `ctime` and so on. */
  | { readonly kind: "aux"; readonly name: string; readonly text: string }
  /** A library of functions: its source. */
  | { readonly kind: "functions"; readonly source: string }
  /** Data of a module that belong to no key. */
  | { readonly kind: "moduleData"; readonly module: string }
  /** Slots `[from, to)` that were on their way to a server of a Valkey cluster: its keys in them are not all, and still another's. */
  | { readonly kind: "arrivingSlots"; readonly from: number; readonly to: number }
  | LoggedCommand;

/** What the records so far have said for all that follow, and where one begins: enough to read on there. Version 0 is behind them all. */
export interface ResumePoint extends FileHead {
  readonly offset: number;
  readonly database: number;
}

type Records = Generator<RdbRecord | null, void, void>;

/** What a module wrote in a release candidate of Redis 4: only the module itself knows where it ends. */
const modulePreRelease = 6;
/** From here on a checksum ends the file. */
const checksumVersion = 5;

/** All methods throw {@link RdbError} for bytes that are no sound file; the reader is of no further use then. */
export class RdbReader {
  /** It has come to the commands of an append-only file. */
  isAtCommands = false;
  readonly #input: RdbInput;
  readonly #records: Records;
  #writer: Writer;
  /** 0 before the first record, and behind the last. */
  #version: number;
  #database: number;
  #expireAtMs: number | null = null;
  #idleSeconds: number | null = null;

  /** With `from`, which is within the records of a file, the checksum of all cannot be known, and is not looked at. */
  constructor(from: ResumePoint | null = null, sizeBytes = Infinity) {
    this.#input = new RdbInput(from?.offset);
    this.#input.sizeBytes = sizeBytes;
    this.#writer = from?.writer ?? "redis";
    this.#version = from?.version ?? 0;
    this.#database = from?.database ?? 0;
    this.#records = this.#read(from === null);
  }

  /** How many bytes have been read. */
  get offset(): number {
    return this.#input.offset;
  }

  /** How many bytes compressed strings have stood for so far. */
  get unpackedBytes(): number {
    return this.#input.unpackedBytes;
  }

  /** The key whose value is being read; null when that is something else. */
  get key(): string | null {
    return this.#input.key;
  }

  /** Where the record or command begins that is being read, or was read last. */
  get recordOffset(): number {
    return this.#input.recordOffset;
  }

  /** That record; null when it is none of an RDB file. */
  get record(): ResumePoint | null {
    if (this.#version === 0) return null;
    return {
      offset: this.recordOffset,
      writer: this.#writer,
      version: this.#version,
      database: this.#database,
    };
  }

  /** Hands over the next bytes; they may change again when `next` has given null. */
  push(chunk: Uint8Array): void {
    this.#input.push(chunk);
  }

  /** The next complete record; null when more bytes are needed, or the file is complete. */
  next(): RdbRecord | null {
    const step = this.#records.next();
    return step.done === true ? null : step.value;
  }

  /** To be called when `next` has given null and nothing follows: throws unless the file is complete. */
  finish(): void {
    this.#input.end();
    const step = this.#records.next();
    assert(step.done === true, "a reader without error whose records were all taken");
  }

  *#read(isWhole: boolean): Records {
    const input = this.#input;
    if (isWhole && !beginsCommands(yield* input.peek()))
      ({ writer: this.#writer, version: this.#version } = yield* readHead(input));
    const version = this.#version;
    if (version > 0) {
      yield* this.#readRecords();
      yield* checkEnd(input, version, isWhole);
      this.#version = 0;
    }
    this.isAtCommands = beginsCommands(yield* input.peek());
    if (this.isAtCommands) return yield* readCommands(input);
    input.part = "the data after the end marker";
    // No server that writes these leaves anything there.
    if (version > 0 && version < checksumVersion && !(yield* input.atEnd())) throw input.damage("nothing");
    while (!(yield* input.atEnd())) yield* input.skip(1);
  }

  *#readRecords(): Records {
    const input = this.#input;
    for (;;) {
      input.part = "a record's type";
      input.recordOffset = input.offset;
      const type = yield* input.byte();
      switch (type) {
        case opcode.end:
          return;
        case opcode.selectDb:
          this.#database = yield* readLength(input);
          break;
        case opcode.deadlineMs:
          this.#expireAtMs = yield* input.int64();
          break;
        case opcode.deadlineSeconds:
          this.#expireAtMs = (yield* input.int32()) * 1000;
          break;
        case opcode.idle:
          this.#idleSeconds = yield* readLength(input);
          break;
        case opcode.frequency:
          yield* input.skip(1);
          break;
        case opcode.enterpriseUse:
          yield* readLength(input);
          break;
        case opcode.resizeDb:
          yield* readLength(input);
          yield* readLength(input);
          break;
        case opcode.slotInfo:
          for (let numbers = 3; numbers > 0; numbers--) yield* readLength(input);
          break;
        case opcode.aux:
          yield yield* this.#readAux();
          break;
        case opcode.functions:
          input.part = "a library of functions";
          yield { kind: "functions", source: yield* readString(input) };
          break;
        case opcode.moduleData:
          input.part = "a module's data";
          yield { kind: "moduleData", module: yield* skipModuleData(input) };
          break;
        case opcode.keyMetadataOrSlotImport:
          yield* this.#writer === "redis" ? readKeyMetadata(input) : readSlotImport(input);
          break;
        default:
          yield yield* this.#readKey(type);
      }
    }
  }

  *#readAux(): Steps<RdbRecord> {
    const input = this.#input;
    input.part = "an auxiliary field";
    const name = yield* readString(input);
    const text = yield* readString(input);
    // Valkey 7 and 8 begin their files as Redis does.
    if (name === "valkey-ver") this.#writer = "valkey";
    return { kind: "aux", name, text };
  }

  *#readKey(type: number): Steps<RdbKey> {
    const input = this.#input;
    const format = fileFormats[this.#writer][type];
    if (format === undefined) throw this.#unknownType(type);
    input.part = "a key's name";
    const key = yield* readString(input);
    input.key = key;
    const value = yield* format(input);
    input.key = null;
    const expireAtMs = this.#expireAtMs;
    const idleSeconds = this.#idleSeconds;
    this.#expireAtMs = null;
    this.#idleSeconds = null;
    return { kind: "key", database: this.#database, key, value, expireAtMs, idleSeconds };
  }

  #unknownType(type: number): RdbError {
    const offset = this.#input.offset - 1;
    if (type === opcode.functionsPreRelease || type === modulePreRelease) {
      const text = `a record of type ${type}, which only release candidates of Redis wrote`;
      return new RdbError("UNSUPPORTED", offset, text);
    }
    const knownMax = versionMax[this.#writer];
    if (this.#version > knownMax) {
      const text = `a record of type ${type}, which is new in format ${this.#version}; this vlot knows formats up to ${knownMax}`;
      return new RdbError("NEWER_FORMAT", offset, text);
    }
    return new RdbError("DAMAGED", offset, `expected a record, found type ${type}`);
  }
}

function* readKeyMetadata(input: RdbInput): Records {
  input.part = "module metadata of a key";
  for (const module of yield* skipKeyMetadata(input)) yield { kind: "moduleData", module };
}

function* readSlotImport(input: RdbInput): Records {
  input.part = "slot import state";
  yield* skipString(input);
  for (let ranges = yield* readLength(input); ranges > 0; ranges--) {
    const from = yield* readLength(input);
    yield { kind: "arrivingSlots", from, to: (yield* readLength(input)) + 1 };
  }
}

function* checkEnd(input: RdbInput, version: number, isWhole: boolean): Steps<void> {
  if (version < checksumVersion) return;
  const { low, high } = input.checksum();
  input.part = "the checksum";
  const stored = yield* input.bytes(8);
  const [storedLow, storedHigh] = [stored.readInt32LE(0), stored.readInt32LE(4)];
  const isComputed = storedLow !== 0 || storedHigh !== 0;
  if (!isWhole || !isComputed || (storedLow === low && storedHigh === high)) return;
  const text = "checksum mismatch: the data before this offset is corrupt";
  throw new RdbError("WRONG_CHECKSUM", input.offset - 8, text);
}

interface FileHead {
  readonly writer: Writer;
  readonly version: number;
}

const headBytes = 9;
const cutHead = /^(?:R|RE|RED|REDI|REDIS\d*|V|VA|VAL|VALK|VALKE|VALKEY\d*)$/;
const rdbHead = /^(?:REDIS(\d{4})|VALKEY(\d{3}))$/;

/** What else a file may be by its first bytes, and what to do about it. */
const otherFiles: readonly (readonly [start: string, finding: string])[] = [
  ["\x1f\x8b", "this file is compressed with gzip: decompress it first (gunzip)"],
  ["\x28\xb5\x2f\xfd", "this file is compressed with zstd: decompress it first (unzstd)"],
  ["\xfd7zXZ", "this file is compressed with xz: decompress it first (unxz)"],
  ["BZh", "this file is compressed with bzip2: decompress it first (bunzip2)"],
  ["\x04\x22\x4d\x18", "this file is compressed with lz4: decompress it first (unlz4)"],
  ["PK\x03\x04", "this is a zip archive: unpack it first (unzip)"],
  ["vlotsnap", "this is a vlot backup: use vlot restore"],
  [
    "\xef\xbb\xbf",
    "the file starts with a byte order mark, so it was converted as text: copy the original again in binary mode",
  ],
  ["\xff\xfe", "the file is in UTF-16, so it was converted as text: copy the original again in binary mode"],
];

/** Reads the head of an RDB file. For any other file it throws RdbError, with advice if the file is compressed or was converted as text. */
function* readHead(input: RdbInput): Steps<FileHead> {
  const first = yield* input.peek();
  if (first === null) throw new RdbError("NOT_RDB", 0, "the file is empty");
  let head = "";
  while (head.length < headBytes && (yield* input.peek()) !== null)
    head += String.fromCharCode(yield* input.byte());
  const [, redis, valkey] = rdbHead.exec(head) ?? [];
  if (redis !== undefined && Number(redis) > 0) return { writer: "redis", version: Number(redis) };
  if (valkey !== undefined) return { writer: "valkey", version: Number(valkey) };
  // A file that was cut: reading on says so.
  if (head.length < headBytes && cutHead.test(head)) yield* input.byte();
  const other = otherFiles.find(([start]) => head.startsWith(start));
  const finding = other?.[1] ?? "this is neither an RDB file nor an append-only file";
  throw new RdbError("NOT_RDB", 0, finding);
}
