// The options of XADD and XTRIM, which share how to trim.

import type { Arguments } from "../../base/argument-views.ts";
import { asString, type ByteString, equalsString } from "../../base/byte-range.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { ReferencePolicy } from "../../values/stream/stream-references.ts";
import type { StreamTrim } from "../../values/stream/stream-value.ts";
import { errors } from "../../resp/errors.ts";
import { streamErrorFor, streamErrors } from "../../resp/stream-errors.ts";
import type { DataContext } from "../../engine/context.ts";
import { type OpenId, parseId, parseOpenId } from "./ids.ts";
import type { StreamSettings } from "../../values/stream/stream-settings.ts";
import { keywordTable } from "../keywords.ts";
import { isPolicy, policies } from "./deletion-arguments.ts";

/** An approximate trimming removes at most so many full nodes when the client gives no limit, and at most so many entries. */
const limitNodes = 100;
const limitDefaultMax = 1_000_000;
/** The same where nodes have no limit on their entries. */
const limitOfUnlimitedNodes = 10_000;

export const trimArguments = `strategy=<MAXLEN | MINID@6.2.0> operator=[equal='=' | approximately='~']
    threshold [LIMIT count:int]@6.2.0`;

const optionWords = keywordTable("maxlen", "minid", "limit", "nomkstream", "idmp", "idmpauto", ...policies);

export interface TrimOptions {
  /** null: nothing is to be trimmed. */
  readonly trim: StreamTrim | null;
  readonly createsKey: boolean;
  /** That XADD is to use; null for one that is made here. */
  readonly id: OpenId | null;
  readonly idempotency: IdempotencyOption | null;
  /** Where the options end, the ID included. */
  readonly end: number;
}

/** IDMP, or IDMPAUTO, which has no message ID. */
interface IdempotencyOption {
  readonly producer: string;
  readonly messageId: string | null;
}

type TrimContext = Pick<DataContext, "keyspace" | "isImported">;

/** The options from `args[2]` on; or the text of the error to answer. */
export function readTrimOptions(
  args: Arguments,
  command: "xadd" | "xtrim",
  context: TrimContext,
): TrimOptions | string {
  const { rules, streamSettings } = context.keyspace;
  let threshold: StreamTrim["threshold"] | null = null;
  let isApproximate = false;
  let limit: number | bigint | null = null;
  let policy: ReferencePolicy | null = null;
  let idempotency: IdempotencyOption | null = null;
  let createsKey = true;
  let id: OpenId | null = null;
  let at = 2;
  for (; at < args.length; at++) {
    const word = args[at]!;
    if (command === "xadd" && equalsString(word, "*")) break;
    const hasMore = at + 1 < args.length;
    const option = optionWords.get(word) ?? "";
    if ((option === "maxlen" || option === "minid") && hasMore) {
      if (threshold !== null) return errors.trimTwice;
      const operator = at + 2 < args.length ? args[at + 1]! : "";
      isApproximate = equalsString(operator, "~");
      at += isApproximate || equalsString(operator, "=") ? 2 : 1;
      const read = readThreshold(args[at]!, option);
      if (typeof read === "string") return read;
      threshold = read;
    } else if (option === "limit" && hasMore) {
      limit = parseInteger(args[++at]!);
      if (limit === null) return errors.notAnInteger;
      if (limit < 0) return errors.trimLimitNegative;
    } else if (rules.hasRedis8Commands && policy === null && isPolicy(option)) {
      policy = option;
    } else if (command === "xtrim") {
      return errors.syntax;
    } else if (option === "nomkstream") {
      createsKey = false;
    } else if (
      rules.hasRedis8Commands &&
      ((option === "idmpauto" && hasMore) || (option === "idmp" && at + 2 < args.length))
    ) {
      if (idempotency !== null) return streamErrors.idempotencyTwice;
      idempotency = {
        producer: asString(args[++at]!),
        messageId: option === "idmp" ? asString(args[++at]!) : null,
      };
      if (idempotency.producer === "") return streamErrorFor.idempotencyProducerEmpty(option.toUpperCase());
      if (idempotency.messageId === "") return streamErrors.idempotencyMessageEmpty;
    } else {
      id = parseOpenId(asString(word));
      if (id === null) return errors.streamIdInvalid;
      if (idempotency !== null && !context.isImported) return streamErrors.idempotencyWithId;
      break;
    }
  }
  // Redis logs an approximate trimming as the exact one that it came to, and leaves LIMIT in it.
  if (context.isImported && rules.ignoresImportedLimit) limit = null;
  if (threshold === null && limit !== null && limit !== 0) return errors.trimLimitAlone;
  if (threshold === null && command === "xtrim") return errors.trimWithoutStrategy;
  if (limit !== null && !isApproximate) return errors.trimLimitExact;
  limit ??= isApproximate ? defaultLimit(streamSettings) : 0;
  const trim = threshold === null ? null : { threshold, isApproximate, limit, policy: policy ?? "keepref" };
  return { trim, createsKey, id, idempotency, end: at + 1 };
}

/** The threshold, or the text of the error to answer. */
function readThreshold(text: ByteString, kind: "maxlen" | "minid"): StreamTrim["threshold"] | string {
  if (kind === "minid") return parseId(asString(text)) ?? errors.streamIdInvalid;
  const length = parseInteger(text);
  if (length === null) return errors.notAnInteger;
  return length < 0 ? errors.trimMaxLengthNegative : length;
}

function defaultLimit({ nodeEntriesMax }: StreamSettings): number {
  return Math.min(limitNodes * nodeEntriesMax, limitDefaultMax) || limitOfUnlimitedNodes;
}
