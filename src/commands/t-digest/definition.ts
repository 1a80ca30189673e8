// What all t-digest commands have in common: their facts and their errors.

import { sketchesLevel } from "../../base/version.ts";
import type { DataContext } from "../../engine/context.ts";
import { compressionMax } from "../../values/t-digest/header.ts";
import { TDigest } from "../../values/t-digest/t-digest.ts";
import { existing, sketchCommands } from "../sketches/definition.ts";
import { readCollection } from "../typed-entry.ts";

export const tDigestCommand = sketchCommands({ group: "tdigest", since: "2.4.0", level: sketchesLevel });

/** All but the last have RedisBloom's texts. */
export const tDigestErrors = {
  notFound: "ERR T-Digest: key does not exist",
  exists: "ERR T-Digest: key already exists",
  keyword: "ERR T-Digest: wrong keyword",
  malformed: (name: string): string => `ERR T-Digest: error parsing ${name}`,
  notPositive: (name: string): string => `ERR T-Digest: ${name} needs to be a positive integer`,
  infiniteValue: "ERR T-Digest: val parameter needs to be a finite number",
  negativeRank: "ERR T-Digest: rank needs to be non negative",
  quantileRange: "ERR T-Digest: quantile should be in [0,1]",
  cutRange: "ERR T-Digest: low_cut_percentile and high_cut_percentile should be in [0,1]",
  cutOrder: "ERR T-Digest: low_cut_percentile should be lower than high_cut_percentile",
  tooLarge: `ERR T-Digest: allocation failed: the compression is limited to ${compressionMax}`,
} as const;

/** The digest, for a read. Replies with an error and returns undefined if the key is missing or has another type. */
export function existingDigest(context: DataContext, key: string): TDigest | undefined {
  return existing(context.reply, readCollection(context, key, TDigest), tDigestErrors.notFound)?.value;
}
