// The options of XADD and XTRIM, which share how to trim.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { StreamId } from "../../values/stream/stream-id.ts";
import type { ReferencePolicy } from "../../values/stream/stream-references.ts";
import type { StreamTrim } from "../../values/stream/stream-value.ts";
import { errors } from "../../resp/errors.ts";
import { streamErrorFor, streamErrors } from "../../resp/stream-errors.ts";
import type { ArgumentSpec } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { type OpenId, parseId, parseOpenId } from "./ids.ts";
import { isPolicy } from "./reference-policy.ts";

/** An approximate trimming removes at most so many full nodes when the client gives no limit, and at most so many entries. */
const limitNodes = 100;
const limitDefaultMax = 1_000_000;
/** The same where nodes have no limit on their entries. */
const limitOfUnlimitedNodes = 10_000;

export const trimArguments: readonly ArgumentSpec[] = [
  {
    name: "strategy",
    type: "oneof",
    arguments: [
      { name: "maxlen", type: "pure-token", token: "MAXLEN" },
      { name: "minid", type: "pure-token", token: "MINID", since: "6.2.0" },
    ],
  },
  {
    name: "operator",
    type: "oneof",
    optional: true,
    arguments: [
      { name: "equal", type: "pure-token", token: "=" },
      { name: "approximately", type: "pure-token", token: "~" },
    ],
  },
  { name: "threshold", type: "string" },
  { name: "count", type: "integer", token: "LIMIT", since: "6.2.0", optional: true },
];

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

interface Strategy {
  readonly threshold: number | bigint | StreamId;
  readonly isApproximate: boolean;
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
  args: readonly string[],
  command: "xadd" | "xtrim",
  context: TrimContext,
): TrimOptions | string {
  const hasRedis8Options = context.keyspace.rules.hasRedis8Commands;
  let strategy: Strategy | null = null;
  let limit: number | bigint | null = null;
  let policy: ReferencePolicy | null = null;
  let idempotency: IdempotencyOption | null = null;
  let createsKey = true;
  let id: OpenId | null = null;
  let at = 2;
  for (; at < args.length; at++) {
    const word = args[at]!;
    if (command === "xadd" && word === "*") break;
    const hasMore = at + 1 < args.length;
    const option = word.toLowerCase();
    if ((option === "maxlen" || option === "minid") && hasMore) {
      if (strategy !== null) return errors.trimTwice;
      const read = readStrategy(args, at, option);
      if (typeof read === "string") return read;
      strategy = read;
      at = read.end - 1;
    } else if (option === "limit" && hasMore) {
      limit = parseInteger(args[++at]!);
      if (limit === null) return errors.notAnInteger;
      if (limit < 0) return errors.trimLimitNegative;
    } else if (hasRedis8Options && policy === null && isPolicy(option)) {
      policy = option;
    } else if (command === "xtrim") {
      return errors.syntax;
    } else if (option === "nomkstream") {
      createsKey = false;
    } else if (
      hasRedis8Options &&
      ((option === "idmpauto" && hasMore) || (option === "idmp" && at + 2 < args.length))
    ) {
      if (idempotency !== null) return streamErrors.idempotencyTwice;
      idempotency = { producer: args[++at]!, messageId: option === "idmp" ? args[++at]! : null };
      if (idempotency.producer === "") return streamErrorFor.idempotencyProducerEmpty(option.toUpperCase());
      if (idempotency.messageId === "") return streamErrors.idempotencyMessageEmpty;
    } else {
      id = parseOpenId(word);
      if (id === null) return errors.streamIdInvalid;
      if (idempotency !== null && !context.isImported) return streamErrors.idempotencyWithId;
      break;
    }
  }
  const trim = trimOf({ strategy, limit, policy }, command, context);
  return typeof trim === "string" ? trim : { trim, createsKey, id, idempotency, end: at + 1 };
}

function readStrategy(args: readonly string[], from: number, kind: "maxlen" | "minid"): Strategy | string {
  const operator = from + 2 < args.length ? args[from + 1] : undefined;
  const at = operator === "~" || operator === "=" ? from + 2 : from + 1;
  const isApproximate = operator === "~";
  const text = args[at]!;
  if (kind === "minid") {
    const id = parseId(text);
    return id === null ? errors.streamIdInvalid : { threshold: id, isApproximate, end: at + 1 };
  }
  const length = parseInteger(text);
  if (length === null) return errors.notAnInteger;
  return length < 0 ? errors.trimMaxLengthNegative : { threshold: length, isApproximate, end: at + 1 };
}

interface GivenTrim {
  readonly strategy: Strategy | null;
  readonly limit: number | bigint | null;
  readonly policy: ReferencePolicy | null;
}

function trimOf(
  given: GivenTrim,
  command: "xadd" | "xtrim",
  { keyspace, isImported }: TrimContext,
): StreamTrim | string | null {
  const { strategy } = given;
  // Redis logs an approximate trimming as the exact one that it came to, and leaves LIMIT in it.
  const limit = isImported && keyspace.rules.ignoresImportedLimit ? null : given.limit;
  if (strategy === null) {
    if (limit !== null && limit !== 0) return errors.trimLimitAlone;
    if (command === "xtrim") return errors.trimWithoutStrategy;
    return limit === null ? null : errors.trimLimitExact;
  }
  const { threshold, isApproximate } = strategy;
  const policy = given.policy ?? "keepref";
  if (!isApproximate)
    return limit === null ? { threshold, isApproximate, limit: 0, policy } : errors.trimLimitExact;
  const limitDefault = Math.min(limitNodes * keyspace.streamSettings.nodeEntriesMax, limitDefaultMax);
  return { threshold, isApproximate, limit: limit ?? (limitDefault || limitOfUnlimitedNodes), policy };
}
