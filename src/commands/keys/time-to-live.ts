// Asking for deadlines: TTL, PTTL, EXPIRETIME, PEXPIRETIME. -2 says that there is no key, -1 that it never expires.

import type { ByteString } from "../../base/byte-range.ts";
import { int64Max } from "../../base/numbers/parse-integer.ts";
import { type Command, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { plain } from "../../engine/limits/work.ts";
import { type DeadlineUnit, originMsOf, unitMsOf } from "../deadline.ts";
import { commandFamily } from "../family.ts";

export const timeToLiveCommands: readonly Command[] = commandFamily(
  {
    group: "generic",
    flags: ["readonly", "fast"],
    work: plain,
    ignoresValues: true,
    keys: ["RO access"],
    syntax: "key",
  },
  [
    {
      name: "ttl",
      summary: "Returns the seconds that a key has left to live, rounded.",
      since: "1.0.0",
      history: [["2.8.0", "Answers -2 when there is no such key."]],
      tips: ["nondeterministic_output"],
      ...onBytes((context, args) => replyDeadline(context, args[1] ?? "", "ex")),
    },
    {
      name: "pttl",
      summary: "Returns the milliseconds that a key has left to live.",
      since: "2.6.0",
      history: [["2.8.0", "Answers -2 when there is no such key."]],
      tips: ["nondeterministic_output"],
      ...onBytes((context, args) => replyDeadline(context, args[1] ?? "", "px")),
    },
    {
      name: "expiretime",
      summary: "Returns the Unix time in seconds, rounded, at which a key expires.",
      since: "7.0.0",
      ...onBytes((context, args) => replyDeadline(context, args[1] ?? "", "exat")),
    },
    {
      name: "pexpiretime",
      summary: "Returns the Unix time in milliseconds at which a key expires.",
      since: "7.0.0",
      ...onBytes((context, args) => replyDeadline(context, args[1] ?? "", "pxat")),
    },
  ],
);

function replyDeadline(context: DataContext, name: ByteString, unit: DeadlineUnit): void {
  const entry = context.db.inspect(name);
  if (entry === undefined) context.reply.integer(-2);
  else if (entry.expireAtMs === 0) context.reply.integer(-1);
  else context.reply.integer(amountOf(entry.expireAtMs, unitMsOf(unit), originMsOf(unit, context.nowMs)));
}

/** The time from `fromMs` to the deadline in the unit asked for, rounded half up; never negative. */
function amountOf(deadlineMs: number, unitMs: 1 | 1000, fromMs: number): number | bigint {
  if (Number.isSafeInteger(deadlineMs)) {
    const leftMs = Math.max(0, deadlineMs - fromMs);
    return unitMs === 1 ? leftMs : Math.floor((leftMs + 500) / 1000);
  }
  // A deadline near 2^63 is kept as a double, which may be 2^63 itself.
  const exactMs = BigInt(deadlineMs) > int64Max ? int64Max : BigInt(deadlineMs);
  const leftMs = exactMs - BigInt(fromMs);
  return unitMs === 1 ? leftMs : (leftMs + 500n) / 1000n;
}
