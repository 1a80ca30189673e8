// Error replies of the Bloom filter commands. All but the last have RedisBloom's texts, some of which have no code.

import { sketchMegabytesMax } from "../../values/sketches/rows.ts";

export const bloomErrors = {
  notFound: "ERR not found",
  exists: "ERR item exists",
  notCreated: "ERR could not create filter",
  full: "ERR non scaling filter is full",
  unscalable: "ERR problem inserting into filter",

  badErrorRate: "ERR bad error rate",
  errorRateRange: "ERR error rate must be in the range (0.000000, 1.000000)",
  badCapacity: "ERR bad capacity",
  capacityRange: "ERR capacity must be in the range [1, 1073741824]",
  noExpansion: "ERR no expansion",
  badExpansion: "ERR bad expansion",
  expansionRange: "ERR expansion must be in the range [0, 32768]",
  cannotExpand: "Nonscaling filters cannot expand",

  insertErrorRate: "Bad error rate",
  insertCapacity: "Bad capacity",
  insertExpansion: "Bad expansion",
  insertArgument: "Unknown argument received",

  infoField: "Invalid information value",
  scanIterator: "Second argument must be numeric",
  loadIterator: "ERR Second argument must be numeric",
  badData: "ERR received bad data",
  badOffset: "ERR invalid offset - no link found",
  chunkTooLong: "ERR invalid chunk - Too big for current filter",

  tooLarge: `ERR Insufficient memory to create filter: a Bloom filter is limited to ${sketchMegabytesMax} MB`,
} as const;
