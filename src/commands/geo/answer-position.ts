// A longitude and a latitude as a reply.

import { formatFixed } from "../../base/numbers/format-double.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Position } from "./geohash.ts";

const decimals = 17;
const trailingZeros = /\.?0+$/;

export function answerPosition(reply: Reply, { longitude, latitude }: Position): void {
  reply.array(2);
  reply.doubleText(textOf(longitude));
  reply.doubleText(textOf(latitude));
}

function textOf(degrees: number): string {
  return formatFixed(degrees, decimals).replace(trailingZeros, "");
}
