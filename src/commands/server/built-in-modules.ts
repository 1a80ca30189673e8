// Libraries look for Redis' JSON, search, Bloom filter and time series modules before they use their commands. vlot has those commands built in, and lists them with
// the versions that belong to the Redis release that it reports.

import type { Reply } from "../../resp/reply.ts";
import { writePairs } from "../pairs.ts";

export const builtInModules = [
  { name: "search", version: 21_000 },
  { name: "ReJSON", version: 20_800 },
  { name: "bf", version: 20_800 },
  { name: "timeseries", version: 11_200 },
] as const;

/** As MODULE LIST and HELLO have them. */
export function writeModules(reply: Reply): void {
  reply.array(builtInModules.length);
  for (const { name, version } of builtInModules) {
    reply.map(4);
    writePairs(reply, { name, ver: version, path: "" });
    reply.bulk("args");
    reply.array(0);
  }
}
