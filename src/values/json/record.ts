// The JSON type's record in the table of value types. In RDB files and DUMP payloads a document is a value of the module ReJSON-RL: its id,
// one string, and an end mark. The string is JSON text in versions 2 and 3 of the module's format, and CBOR in version 4.

import { byteStringOf } from "../../base/byte-strings.ts";
import { documentsLevel } from "../../base/version.ts";
import type { RdbInput, Steps } from "../rdb/rdb-input.ts";
import { type Chunks, noBytes, type RdbOutput } from "../rdb/rdb-output.ts";
import { moduleValueFacts } from "../module-value.ts";
import { readBytesPart, writeStringPart } from "../rdb/module-parts.ts";
import type { CollectionRecord } from "../value-type.ts";
import { decodeCbor } from "./cbor.ts";
import { jsonPieces } from "./format.ts";
import { JsonValue, packedBytesMax } from "./json-value.ts";
import { documentBytesMax, JsonError, JsonLimitError } from "./json.ts";
import { parseWithin } from "./parse.ts";
import { Size } from "./sizes.ts";

const snapshotForm = 32;
/** Every release of the module since 2.0 reads it. */
const textVersion = 3;
const cborVersion = 4;
const stepsPerByte = 1 / 2;
const keptBytesMax = 1024 * 1024;

export const jsonType: CollectionRecord<JsonValue> = {
  level: documentsLevel,
  noun: "JSON document",
  commandGroups: { json: "json" },
  otherEvents: ["json.del"],
  snapshot: {
    formOf: () => snapshotForm,
    readers: { [snapshotForm]: (reader) => JsonValue.read(reader) },
    layouts: {
      *[snapshotForm](value) {
        const isSmall = (yield* value.count()) <= packedBytesMax;
        yield* value.take("t");
        if (!isSmall) while (value.items.at(-1) !== "") yield* value.take("t");
      },
    },
  },
  ...moduleValueFacts({
    name: "ReJSON-RL",
    versions: { oldest: 2, written: textVersion, newest: cborVersion },
    compared: { textsOf: ({ text }) => [text] },
    write: writeDocument,
    read: readDocument,
  }),
  costs: {
    copyObjects: ({ bytes }) => bytes * stepsPerByte,
    dump: ({ bytes }) => 2 * bytes * stepsPerByte,
    restore: ({ bytes }) => 3 * bytes * stepsPerByte,
  },
};

/** The length precedes the text. For a file, a long text is formatted twice rather than kept. */
function* writeDocument(output: RdbOutput, { transientRoot: root }: JsonValue): Chunks {
  let pieces: string[] | null = [];
  let length = 0;
  for (const piece of jsonPieces(root)) {
    if (length > 0) yield noBytes;
    length += piece.length;
    if (output.isFile && length > keptBytesMax) pieces = null;
    pieces?.push(piece);
    output.memory?.add(piece.length);
  }
  yield* writeStringPart(output, length, pieces ?? jsonPieces(root));
}

function* readDocument(input: RdbInput, version: number): Steps<JsonValue | null> {
  return documentIn(yield* readBytesPart(input), version, input);
}

function documentIn(bytes: Buffer, version: number, input: RdbInput): JsonValue | null {
  const { budget } = input;
  budget.allowDocuments();
  try {
    const root =
      version === cborVersion ? decodeCbor(bytes, budget) : parseWithin(budget, byteStringOf(bytes)).value;
    const size = Size.of(root);
    return input.exceeds(size.bytes > documentBytesMax) ? null : JsonValue.of(root, size);
  } catch (error) {
    if (input.exceeds(error instanceof JsonLimitError) || error instanceof JsonError) return null;
    throw error;
  }
}
