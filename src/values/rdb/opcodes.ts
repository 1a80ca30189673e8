// The outline of an RDB file. All that any Redis from 1 to 8 and any Valkey up to 9 may hold is read.
//
//   "REDIS" and four digits, or "VALKEY" and three: the version
//   records, each with its opcode:                       a key is a record without one: its first byte is the format
//     aux           name, text                           of its value (formats.ts), then come its name, which is
//     selectDb      index: of all the keys that follow   a string, and the value. What the records just before it say
//     resizeDb      count of keys, count with deadline   (deadline, idle time, frequency) is about this key alone.
//     …
//   end, CRC-64 of everything before (8 bytes, low first; 0 = not computed; from version 5 on)
//
// Versions: 9 since Redis 5, 10 since 7.0, 11 since 7.2 and in Valkey up to 8, 12 since Redis 7.4, 13 since 8.6, 14 since 8.8;
// 80 since Valkey 9. From 12 on the two give the same numbers to different things.

/** The server that has written a file, for the numbers of records and formats whose meaning differs. */
export type Writer = "redis" | "valkey";

/** The latest versions that are known here. */
export const versionMax: Readonly<Record<Writer, number>> = { redis: 14, valkey: 80 };

export const opcode = {
  /** Redis Enterprise: when the next key was used last, in a form of its own. */
  enterpriseUse: 107,
  /** Redis: what modules keep about the next key. Valkey: slots that were on their way to this server. */
  keyMetadataOrSlotImport: 243,
  /** Cluster mode: slot, count of its keys, count of those with a deadline. */
  slotInfo: 244,
  /** A library of functions: its source. */
  functions: 245,
  /** The same as release candidates of 7.0 wrote it. */
  functionsPreRelease: 246,
  /** What a module keeps beside its keys. */
  moduleData: 247,
  /** Seconds since the last access of the next key. */
  idle: 248,
  /** How often the next key is used: one byte, a logarithm. */
  frequency: 249,
  aux: 250,
  resizeDb: 251,
  /** Deadline of the next key, milliseconds since 1970: 8 bytes. */
  deadlineMs: 252,
  /** The same in seconds: 4 bytes. */
  deadlineSeconds: 253,
  selectDb: 254,
  end: 255,
} as const;
