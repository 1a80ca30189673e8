// A longitude and a latitude as arguments and as a reply.

import { formatFixed } from "../../base/numbers/format-double.ts";
import { parseDouble } from "../../base/numbers/parse-double.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { latitudeMax, longitudeMax, type Position } from "./geohash.ts";
import type { Reply } from "../../resp/reply.ts";

/** C's printf gives `%f` so many decimals. */
const errorDecimals = 6;
const decimals = 17;
const trailingZeros = /\.?0+$/;

/** The position; or the text of the error to answer. */
export function readPosition(longitudeText: string, latitudeText: string): Position | string {
  const longitude = parseDouble(longitudeText);
  if (longitude === null) return errors.notAFloat;
  const latitude = parseDouble(latitudeText);
  if (latitude === null) return errors.notAFloat;
  if (Math.abs(longitude) <= longitudeMax && Math.abs(latitude) <= latitudeMax)
    return { longitude, latitude };
  return errorFor.positionInvalid(
    formatFixed(longitude, errorDecimals),
    formatFixed(latitude, errorDecimals),
  );
}

/** Writes the two as an array. */
export function answerPosition(reply: Reply, { longitude, latitude }: Position): void {
  reply.array(2);
  reply.doubleText(textOf(longitude));
  reply.doubleText(textOf(latitude));
}

function textOf(degrees: number): string {
  return formatFixed(degrees, decimals).replace(trailingZeros, "");
}
