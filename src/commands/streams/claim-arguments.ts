// The arguments of XCLAIM and XAUTOCLAIM behind the consumer.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { Uint64 } from "../../base/numbers/uint64.ts";
import { minStreamId, type StreamId } from "../../values/stream/stream-id.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { parseId, parseRangeStart } from "./ids.ts";

export interface ClaimOptions {
  /** 0 or less = whenever an entry was delivered. */
  readonly minIdleMs: number | bigint;
  /** When the entries are to have been delivered. */
  readonly deliveredMs: number;
  /** How often the entries are to have been delivered; null = once more, unless only their IDs are returned. */
  readonly deliveryCount: Uint64 | null;
  readonly isJustId: boolean;
}

export interface IdClaimOptions extends ClaimOptions {
  readonly ids: readonly StreamId[];
  /** Entries that are not pending are claimed as well. */
  readonly isForced: boolean;
  /** The group has come this far at least. */
  readonly lastId: StreamId;
}

export interface AutoClaimOptions extends ClaimOptions {
  readonly from: StreamId;
  readonly count: number;
}

/** The arguments of XCLAIM from `args[4]` on; or the text of the error to answer. */
export function readClaimOptions(args: readonly string[], nowMs: number): IdClaimOptions | string {
  const minIdleMs = parseInteger(args[4]!);
  if (minIdleMs === null) return errorFor.claimArgumentInvalid("min-idle-time", "XCLAIM");
  const ids: StreamId[] = [];
  let at = 5;
  // The first argument that is no ID begins the options.
  for (; at < args.length; at++) {
    const id = parseId(args[at]!);
    if (id === null) break;
    ids.push(id);
  }
  let deliveredMs = nowMs;
  let deliveryCount: Uint64 | null = null;
  let isForced = false;
  let isJustId = false;
  let lastId = minStreamId;
  for (; at < args.length; at++) {
    const option = args[at]!.toLowerCase();
    const value = args[at + 1];
    if (option === "force") isForced = true;
    else if (option === "justid") isJustId = true;
    else if (value === undefined) return errorFor.claimOptionUnknown(args[at]!);
    else if (option === "idle" || option === "time" || option === "retrycount") {
      const number = parseInteger(value);
      if (number === null) return errorFor.claimArgumentInvalid(`${option.toUpperCase()} option`, "XCLAIM");
      if (option === "retrycount") deliveryCount = number < 0 ? null : number;
      else deliveredMs = option === "time" ? Number(number) : nowMs - Number(number);
      at += 1;
    } else if (option === "lastid") {
      const id = parseId(value);
      if (id === null) return errors.streamIdInvalid;
      lastId = id;
      at += 1;
    } else return errorFor.claimOptionUnknown(args[at]!);
  }
  // The clock of a client may be ahead.
  if (deliveredMs < 0 || deliveredMs > nowMs) deliveredMs = nowMs;
  return { minIdleMs, ids, deliveredMs, deliveryCount, isForced, isJustId, lastId };
}

const countDefault = 100;
const countMax = 0x7ff_ffff_ffff_ffffn;
/** Redis puts aside 16 bytes for each entry, which no machine has from here on. */
const countRefusedMin = 2 ** 43;

/** The arguments of XAUTOCLAIM from `args[4]` on; or the text of the error to answer. */
export function readAutoClaimOptions(args: readonly string[], nowMs: number): AutoClaimOptions | string {
  const minIdleMs = parseInteger(args[4]!);
  if (minIdleMs === null) return errorFor.claimArgumentInvalid("min-idle-time", "XAUTOCLAIM");
  const from = parseRangeStart(args[5]!);
  if (typeof from === "string") return from;
  let count: number | bigint = countDefault;
  let isJustId = false;
  for (let at = 6; at < args.length; at++) {
    const option = args[at]!.toLowerCase();
    const value = args[at + 1];
    if (option === "count" && value !== undefined) {
      const number = parseInteger(value);
      if (number === null || number < 1 || number > countMax) return errors.countNotAboveZero;
      count = number;
      at += 1;
    } else if (option === "justid") isJustId = true;
    else return errors.syntax;
  }
  return { minIdleMs, from, count: Number(count), deliveredMs: nowMs, deliveryCount: null, isJustId };
}

/** Whether Redis would not have the memory to claim so many entries at once. */
export function isTooMany(count: number): boolean {
  return count >= countRefusedMin;
}
