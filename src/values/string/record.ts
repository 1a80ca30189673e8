// The string type's record in the table of value types. Strings have no class: the keyspace stores them as text, numbers or buffers.

import { StringBuffer } from "./string-buffer.ts";
import { type StringValue, stringOf } from "./string-value.ts";
import { readStoredString } from "../rdb/strings.ts";
import { oldestRdbVersion, type TypeRecord } from "../value-type.ts";

/** The snapshot code reads and writes these itself, to avoid a generator for each string. */
export const stringForms = { text: 0, integer: 4 } as const;

/** A longer buffer is written piece by piece, because its pages may be on disk. */
const rdbPieceBytes = 64 * 1024;

export const stringType: TypeRecord<StringValue> = {
  level: 1,
  commandGroups: { string: "string", bitmap: "bitmap", hyperloglog: "hyperloglog" },
  eventClass: "$",
  snapshot: {
    formOf: (value) => (typeof value === "number" ? stringForms.integer : stringForms.text),
    readers: {},
    readTables: (reader) => StringBuffer.readTables(reader),
    layouts: {},
  },
  rdb: {
    formatOf: () => 0,
    versionOf: () => oldestRdbVersion,
    *write(output, value) {
      if (typeof value !== "object" || value.length <= rdbPieceBytes)
        return yield* output.string(typeof value === "object" ? stringOf(value) : value);
      yield* output.length(value.length);
      for (let at = 0; at < value.length; at += rdbPieceBytes)
        yield* output.text(value.slice(at, at + rdbPieceBytes));
    },
    readers: () => ({ 0: readStoredString }),
  },
  digest: {
    typeNumber: 0,
    add: (digest, value) => digest.chain(typeof value === "number" ? stringOf(value) : value),
  },
};
