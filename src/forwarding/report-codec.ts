// A call's report (engine/call-report.ts) on its way to the node of the client: a RESP array of the words
//
//   { "inner" db is-of-script count argument … } …   (only to a gateway that has asked for them)
//   { "published" shard index } …   denials { kind context object count } …   current rewritten   key …
//
// where `denials`, `current` and `rewritten` are counts, and the last two are missing when the reads are unknown. Builds before 0.15
// take a report with the first part for none.

import type { LevelRules } from "../base/level-rules.ts";
import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import { CallReport, type ReportedInnerCall } from "../engine/call-report.ts";
import { ReplyParser } from "../resp/reply-parser.ts";
import { encodeRequest } from "../resp/request-encoder.ts";

const kinds = ["command", "key", "channel", "database"] as const;
const contexts = ["toplevel", "multi", "lua"] as const;
const publishedWord = "published";
const innerWord = "inner";
const wordsPerDenial = 4;

/** The bytes of a `report` response. An older build would drop a report with the kind `database`, and gets `key` instead. */
export function encodeReport(
  { denials, innerCalls, published, reads }: CallReport,
  rules: LevelRules,
): Uint8Array {
  const words = [
    ...innerCalls.flatMap(({ args, dbIndex, isOfScript }) =>
      [innerWord, String(dbIndex), isOfScript ? "1" : "0", String(args.length)].concat(args),
    ),
    ...[...published].flatMap(([shardId, index]) => [publishedWord, shardId, String(index)]),
    String(denials.length),
    ...denials.flatMap(({ kind, context, object, count }) => [
      kind === "database" && !rules.restrictsDatabases ? "key" : kind,
      context,
      object,
      String(count),
    ]),
  ];
  if (reads === null) return encodeRequest(words);
  const { current, rewritten } = reads;
  return encodeRequest(words.concat(String(current.length), String(rewritten.length), current, rewritten));
}

/** Null for bytes that `encodeReport` has not made. */
export function decodeReport(bytes: Uint8Array): CallReport | null {
  const parser = new ReplyParser();
  parser.push(Uint8Array.from(bytes));
  const value = parser.next();
  if (value?.kind !== "array") return null;
  const words = value.items.map((item) => (item.kind === "bulk" ? item.text : ""));
  const countAt = (at: number): number => parseSafeInteger(words[at] ?? "") ?? -1;
  const report = new CallReport(false);
  const innerCalls: ReportedInnerCall[] = [];
  let innerAt = 0;
  for (; words[innerAt] === innerWord && countAt(innerAt + 3) > 0; innerAt += 4 + countAt(innerAt + 3)) {
    const args = words.slice(innerAt + 4, innerAt + 4 + countAt(innerAt + 3));
    innerCalls.push({ args, dbIndex: countAt(innerAt + 1), isOfScript: words[innerAt + 2] === "1" });
  }
  words.splice(0, innerAt);
  report.innerCalls = innerCalls;
  for (; words[0] === publishedWord; words.splice(0, 3)) report.published.set(words[1] ?? "", countAt(2));
  const readsAt = 1 + countAt(0) * wordsPerDenial;
  if (readsAt < 1 || readsAt > words.length) return null;
  for (let at = 1; at < readsAt; at += wordsPerDenial) {
    const kind = kinds.find((each) => each === words[at]);
    const context = contexts.find((each) => each === words[at + 1]);
    const count = countAt(at + 3);
    if (kind === undefined || context === undefined || count < 1) return null;
    report.addDenial({ kind, context, object: words[at + 2] ?? "", count });
  }
  if (readsAt === words.length) return report;
  const keys = words.slice(readsAt + 2);
  const [currentCount, rewrittenCount] = [countAt(readsAt), countAt(readsAt + 1)];
  if (currentCount < 0 || rewrittenCount < 0 || currentCount + rewrittenCount !== keys.length) return null;
  report.reads = { current: keys.slice(0, currentCount), rewritten: keys.slice(currentCount) };
  return report;
}
