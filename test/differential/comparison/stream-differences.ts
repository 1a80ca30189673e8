// What follows the clock in the replies of stream commands. Each rule takes the times out and compares the rest to the byte.

import type { ExpectedDifference } from "./expected-differences.ts";

export const streamDifferences: readonly ExpectedDifference[] = [
  {
    commands: ["xpending"],
    reason:
      "The idle time of an entry counts from the moment of its delivery, which differs by milliseconds.",
    accepts: (ours, theirs) => withoutIdle(ours) === withoutIdle(theirs),
  },
  {
    commands: ["xinfo|consumers", "xinfo|stream"],
    reason: "The two sides deliver entries at different milliseconds.",
    accepts: (ours, theirs) => withoutTimes(ours) === withoutTimes(theirs),
  },
];

/** Times since 1970 or since some event while the test ran. */
function withoutTimes(reply: string): string {
  return reply.replace(/:[0-9]{12,13}\r\n/g, ":time\r\n").replace(/(idle|inactive)\r\n:[0-9]+/g, "$1");
}

/** Of pending entries: the integer before the count of deliveries. */
function withoutIdle(reply: string): string {
  return reply.replace(/:[0-9]+\r\n(?=:)/g, ":idle\r\n");
}
