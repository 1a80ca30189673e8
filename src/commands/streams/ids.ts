// IDs in arguments, read as Redis does: two numbers with a dash between them, of which the second may be left out. Each is
// read with C's strtoull, so white space before it, a plus and leading zeros are fine as well; a zero byte ends the text.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { type Uint64, uint64Max, uint64Of } from "../../base/numbers/uint64.ts";
import { idAfter, idBefore, maxStreamId, minStreamId, type StreamId } from "../../values/stream/stream-id.ts";
import { errors } from "../../resp/errors.ts";

const idLengthMax = 127;

/** The ID that `text` spells; null when it is none. `-` and `+` are none. */
export function parseId(text: string, missingSeq: Uint64 = 0): StreamId | null {
  const id = parseOpenId(text, missingSeq);
  return id === null || id.seq === null ? null : { ms: id.ms, seq: id.seq };
}

/** As {@link parseId}, and `-` is the lowest of all IDs, `+` the highest. */
export function parseIdOrEdge(text: string, missingSeq: Uint64 = 0): StreamId | null {
  if (text === "-") return minStreamId;
  return text === "+" ? maxStreamId : parseId(text, missingSeq);
}

/** An ID whose sequence may be left to the stream. */
export interface OpenId {
  readonly ms: Uint64;
  readonly seq: Uint64 | null;
}

/** As {@link parseId}, for XADD: `seq` is null when it is `*`. */
export function parseOpenId(text: string, missingSeq: Uint64 = 0): OpenId | null {
  if (text.length > idLengthMax) return null;
  const zero = text.indexOf("\0");
  const spelled = zero < 0 ? text : text.slice(0, zero);
  if (spelled === "-" || spelled === "+") return null;
  const dash = spelled.indexOf("-");
  const ms = parseUint64(dash < 0 ? spelled : spelled.slice(0, dash));
  if (ms === null) return null;
  if (dash < 0) return { ms, seq: missingSeq };
  const rest = spelled.slice(dash + 1);
  if (rest === "*") return { ms, seq: null };
  const seq = parseUint64(rest);
  return seq === null ? null : { ms, seq };
}

/** A range of IDs, both ends included. Nothing is in it when the first is behind the last. */
export interface IdRange {
  readonly from: StreamId;
  readonly to: StreamId;
}

/** The range that a client asks for, `(` before an end leaving that one out; or the text of the error to answer. */
export function parseRange(from: string, to: string): IdRange | string {
  const first = parseRangeStart(from);
  if (typeof first === "string") return first;
  const isOpen = to.length > 1 && to.startsWith("(");
  const last = isOpen ? parseId(to.slice(1), uint64Max) : parseIdOrEdge(to, uint64Max);
  if (last === null) return errors.streamIdInvalid;
  const end = isOpen ? idBefore(last) : last;
  return end === null ? errors.streamRangeEndInvalid : { from: first, to: end };
}

/** The first ID of a range; or the text of the error to answer. */
export function parseRangeStart(text: string): StreamId | string {
  const isOpen = text.length > 1 && text.startsWith("(");
  const id = isOpen ? parseId(text.slice(1)) : parseIdOrEdge(text);
  if (id === null) return errors.streamIdInvalid;
  return (isOpen ? idAfter(id) : id) ?? errors.streamRangeStartInvalid;
}

/** All IDs from `args[at]` on; null when one is none. */
export function parseIds(args: readonly string[], at: number): StreamId[] | null {
  const ids: StreamId[] = [];
  for (let index = at; index < args.length; index++) {
    const id = parseId(args[index]!);
    if (id === null) return null;
    ids.push(id);
  }
  return ids;
}

/** White space, a sign and digits. */
const numberPattern = /^[ \t-\r]*([+-]?)([0-9]+)$/;

function parseUint64(text: string): Uint64 | null {
  const integer = parseInteger(text);
  if (integer !== null) return integer < 0 ? null : integer;
  const match = numberPattern.exec(text);
  if (match === null) return null;
  const value = BigInt(match[2] ?? 0);
  if (value > uint64Max) return null;
  // Redis takes a minus where the number behind it is not spelled as usual, and lets it wrap around.
  return uint64Of(match[1] === "-" ? -value : value);
}
