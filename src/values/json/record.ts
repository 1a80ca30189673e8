// The JSON type's record in the table of value types. In RDB files and DUMP payloads a document is a value of the module ReJSON-RL: its id,
// one string, and an end mark. The string is JSON text in versions 2 and 3 of the module's format, and CBOR in version 4.

import type { Budget } from "../../base/budget.ts";
import { byteStringOf } from "../../base/byte-strings.ts";
import { uint64Of } from "../../base/numbers/uint64.ts";
import { documentsLevel } from "../../base/version.ts";
import type { RdbInput, Steps } from "../rdb/rdb-input.ts";
import type { Chunks, RdbOutput } from "../rdb/rdb-output.ts";
import { readBytes, readLength } from "../rdb/strings.ts";
import { moduleIdOf, readModuleId, skipParts } from "../rdb/module.ts";
import { LeftOut } from "../rdb/value-format.ts";
import { type CollectionRecord, oldestRdbVersion } from "../value-type.ts";
import { decodeCbor } from "./cbor.ts";
import { jsonPieces } from "./format.ts";
import { JsonValue, packedBytesMax } from "./json-value.ts";
import { documentBytesMax, JsonError } from "./json.ts";
import { parseWithin } from "./parse.ts";
import { Size } from "./sizes.ts";

const snapshotForm = 32;
const moduleFormat = 7;
const moduleName = "ReJSON-RL";
/** Every release of the module since 2.0 reads it. */
const textVersion = 3;
const cborVersion = 4;
const stringPart = 5;
const stepsPerByte = 1 / 2;

export const jsonType: CollectionRecord<JsonValue> = {
  level: documentsLevel,
  shownName: moduleName,
  commandGroups: { json: "json" },
  eventClass: "d",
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
  rdb: {
    formatOf: () => moduleFormat,
    versionOf: () => oldestRdbVersion,
    write: writeDocument,
    readers: ({ kind }) => (kind === "old-payload" ? {} : { [moduleFormat]: readDocument }),
  },
  // The module adds nothing to Redis' digest.
  digest: { typeNumber: 5, add: () => undefined },
  costs: {
    copyObjects: ({ bytes }) => bytes * stepsPerByte,
    dump: ({ bytes }) => 2 * bytes * stepsPerByte,
    restore: ({ bytes }) => 3 * bytes * stepsPerByte,
  },
};

function* writeDocument(output: RdbOutput, document: JsonValue): Chunks {
  const pieces = [...jsonPieces(document.transientRoot)];
  yield* output.uint64(uint64Of(moduleIdOf(moduleName, textVersion)));
  yield* output.length(stringPart);
  yield* output.length(pieces.reduce((sum, { length }) => sum + length, 0));
  for (const piece of pieces) yield* output.text(piece);
  yield* output.length(0);
}

/** Reads the value of any module. Values of other modules are skipped, and so are documents beyond vlot's limits. */
function* readDocument(input: RdbInput): Steps<JsonValue | LeftOut> {
  const { name, version } = yield* readModuleId(input);
  if (name !== moduleName || version < 2 || version > cborVersion) {
    yield* skipParts(input);
    return new LeftOut(name);
  }
  if ((yield* readLength(input)) !== stringPart) throw input.damage("a JSON document", input.offset - 1);
  const document = documentIn(yield* readBytes(input), version, input.budget);
  yield* skipParts(input);
  return document ?? new LeftOut(`${name} (malformed, or beyond the limits)`);
}

function documentIn(bytes: Buffer, version: number, budget: Budget): JsonValue | null {
  try {
    const root =
      version === cborVersion ? decodeCbor(bytes, budget) : parseWithin(budget, byteStringOf(bytes)).value;
    const size = Size.of(root);
    return size.bytes > documentBytesMax ? null : JsonValue.of(root, size);
  } catch (error) {
    if (error instanceof JsonError) return null;
    throw error;
  }
}
