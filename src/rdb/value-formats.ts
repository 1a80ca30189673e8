// All forms of values, by their numbers.

import { typeRecords } from "../values/table.ts";
import type { RdbSource } from "../values/value-type.ts";
import type { Writer } from "../values/rdb/opcodes.ts";
import { redisArrayFormats } from "../values/rdb/array.ts";
import { moduleValueReader } from "../values/module-value.ts";
import { moduleFormat } from "../values/rdb/module.ts";
import type { ValueFormats } from "../values/rdb/value-format.ts";

/** What RESTORE takes below feature level 10. */
export const valueFormats: ValueFormats = formatsIn({ kind: "old-payload", writer: "redis" });

/** The formats that RESTORE accepts, by the server that wrote the payload. */
export const payloadFormats: Readonly<Record<Writer, ValueFormats>> = {
  redis: formatsIn({ kind: "payload", writer: "redis" }),
  valkey: formatsIn({ kind: "payload", writer: "valkey" }),
};

/** The formats in files, by the server that wrote the file. */
export const fileFormats: Readonly<Record<Writer, ValueFormats>> = {
  redis: { ...formatsIn({ kind: "file", writer: "redis" }), ...redisArrayFormats },
  valkey: formatsIn({ kind: "file", writer: "valkey" }),
};

function formatsIn(source: RdbSource): ValueFormats {
  const moduleFormats = { [moduleFormat]: moduleValueReader(typeRecords) };
  return Object.assign(moduleFormats, ...typeRecords.map(({ rdb }) => rdb.readers(source)));
}
