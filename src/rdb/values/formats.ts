// All forms of values, by their numbers.

import type { Writer } from "../opcodes.ts";
import { redisArrayFormats } from "./array.ts";
import { hashFormats, redisHashFormats, valkeyHashFormats } from "../../values/hash/rdb-reader.ts";
import { listFormats } from "../../values/list/rdb-reader.ts";
import { moduleFormats } from "./module.ts";
import { setFormats } from "../../values/set/rdb-reader.ts";
import { sortedSetFormats } from "../../values/sorted-set/rdb-reader.ts";
import { redisStreamFormats, streamFileFormats, streamFormats } from "../../values/stream/rdb-reader.ts";
import { stringFormats } from "./string.ts";
import type { ValueFormats } from "./value-format.ts";

const sharedFormats: ValueFormats = {
  ...stringFormats,
  ...listFormats,
  ...setFormats,
  ...sortedSetFormats,
  ...hashFormats,
  ...moduleFormats,
};

/** What RESTORE takes below feature level 10. */
export const valueFormats: ValueFormats = { ...sharedFormats, ...redisHashFormats, ...streamFormats };

/** What RESTORE takes, by who wrote it. Every replica must read the same in a payload, so that more of it needs a feature level. */
export const payloadFormats: Readonly<Record<Writer, ValueFormats>> = {
  redis: { ...valueFormats, ...redisStreamFormats },
  valkey: { ...sharedFormats, ...valkeyHashFormats, ...streamFormats },
};

/** What files may hold, by who wrote them. */
export const fileFormats: Readonly<Record<Writer, ValueFormats>> = {
  redis: {
    ...sharedFormats,
    ...redisHashFormats,
    ...streamFileFormats,
    ...redisStreamFormats,
    ...redisArrayFormats,
  },
  valkey: { ...sharedFormats, ...valkeyHashFormats, ...streamFileFormats },
};
