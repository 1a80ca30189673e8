// The body of a `membership` record: msgpackr of `[[[id, host, port, voting], …], [used id, …], feature level]`. Arrays
// rather than objects, so that the bytes depend on nothing but the membership. Level 1 is left out: the builds that know no
// other do not know the third element either. An entry that skips a command, from level 9 on, has a fourth:
// `[high half of the index, low half, position]`. For a loss, from level 17 on, that continues with the last answered command in the same
// form, and `[[database, part of the name, …], …]`. A non-voting replica, from level 13 on, has `true` as its fifth element.
// A spare or a witness, from level 17 on, has that flag in any case, and then whether it is a spare and whether it is a witness.
// An entry that resets the time, from level 17 on, has the old time as text and a flag after the level instead.
// Once a member has timed out, from level 18 on, `[feature level, timed-out id, …]` stands in the place of the level. So it does during a
// bootstrap, with `[expected voters]` as its last element.
//
// The bytes may come from a peer, and msgpackr's decoder understands far more than this (extensions, typed arrays,
// arrays that claim four thousand million elements). So it only sees bytes that `isPlain` has walked through:
//
//   array (0x9n, 0xdc, 0xdd)   integer (up to 0x7f, 0xcc, 0xcd, 0xce)   string (0xan, 0xbn, 0xd9, 0xda)   boolean (0xc2, 0xc3)

import { Packr, Unpackr } from "msgpackr/pack";
import {
  type CommandPosition,
  hostLengthMax,
  isNodeId,
  levelOf,
  type Loss,
  type Member,
  type SkipDecision,
  type Membership,
  type TimeReset,
} from "../../raft/types.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";

/** `isPlain` accepts strings of up to 64 kB, and a char of a name may take two bytes. */
const nameParts = /[^]{1,16384}/g;

const packr = new Packr({ useRecords: false });
const unpackr = new Unpackr({ useRecords: false });

/** The body of a record that carries `membership`; the caller's to keep. */
export function encodeMembership(membership: Membership): Uint8Array {
  const members = membership.members.map(fieldsOf);
  const { expectedVoters, skip, timedOutIds = [], timeReset } = membership;
  const extras = [...timedOutIds, ...(expectedVoters === undefined ? [] : [[expectedVoters]])];
  const level = extras.length === 0 ? levelOf(membership) : [levelOf(membership), ...extras];
  if (timeReset !== undefined)
    return packr.pack([members, membership.usedIds, level, String(timeReset.fromMs), timeReset.keepsTtls]);
  if (skip !== undefined) {
    const { loss } = skip;
    const keys = loss?.keys.map(({ dbIndex, key }) => [dbIndex, ...(key.match(nameParts) ?? [])]);
    const skipped = [...numbersOf(skip), ...(loss === undefined ? [] : [numbersOf(loss.answered), keys])];
    return packr.pack([members, membership.usedIds, level, skipped]);
  }
  return packr.pack(level === 1 ? [members, membership.usedIds] : [members, membership.usedIds, level]);
}

/** The membership in `body`, or null when it holds none. Never throws. */
export function decodeMembership(body: Uint8Array): Membership | null {
  if (!isPlain(body)) return null;
  const value: unknown = unpackr.unpack(body);
  if (!Array.isArray(value) || value.length < 2 || value.length > 5) return null;
  const [rawMembers, rawIds, rawLevel, rawSkip]: unknown[] = value;
  if (!Array.isArray(rawMembers) || !Array.isArray(rawIds) || !rawIds.every(isNodeId)) return null;
  const members = rawMembers.map(memberOf);
  if (!members.every((member) => member !== null)) return null;
  if (value.length === 2) return { members, usedIds: rawIds };
  const [level, ...extras]: unknown[] =
    Array.isArray(rawLevel) && rawLevel.length > 1 ? rawLevel : [rawLevel];
  const last = extras.at(-1);
  const timedOutIds = isCount(last) ? extras.slice(0, -1) : extras;
  if (typeof level !== "number" || level <= 1 || !timedOutIds.every(isNodeId)) return null;
  const plain = {
    members,
    usedIds: rawIds,
    level,
    ...(timedOutIds.length > 0 && { timedOutIds }),
    ...(isCount(last) && { expectedVoters: last[0] }),
  };
  if (value.length === 3) return plain;
  if (value.length === 5) {
    const timeReset = timeResetOf(value.slice(3));
    return timeReset === null ? null : { ...plain, timeReset };
  }
  const skip = skipOf(rawSkip);
  return skip === null ? null : { ...plain, skip };
}

function isCount(raw: unknown): raw is [number] {
  return Array.isArray(raw) && raw.length === 1 && typeof raw[0] === "number" && raw[0] > 1;
}

function fieldsOf({ id, host, port, voting, staysLearner, isSpare, isWitness }: Member): unknown[] {
  const fields = [id, host, port, voting];
  if (isSpare || isWitness) return [...fields, ...[staysLearner, isSpare, isWitness].map(Boolean)];
  return staysLearner ? [...fields, true] : fields;
}

function numbersOf({ index, position }: CommandPosition): number[] {
  return [Math.floor(index / 2 ** 32), index % 2 ** 32, position];
}

function skipOf(raw: unknown): SkipDecision | null {
  if (!Array.isArray(raw) || raw.length !== 5) return positionOf(raw);
  const [command, answered] = [positionOf(raw.slice(0, 3)), positionOf(raw[3])];
  const keys = Array.isArray(raw[4]) ? raw[4].map(keyOf) : [null];
  if (command === null || answered === null || !keys.every((key) => key !== null)) return null;
  return { ...command, loss: { keys, answered } };
}

function keyOf(raw: unknown): Loss["keys"][number] | null {
  const [dbIndex, ...parts]: unknown[] = Array.isArray(raw) ? raw : [];
  if (typeof dbIndex !== "number" || !parts.every((part) => typeof part === "string")) return null;
  return { dbIndex, key: parts.join("") };
}

function positionOf(raw: unknown): CommandPosition | null {
  if (!Array.isArray(raw) || raw.length !== 3) return null;
  const [high, low, position]: unknown[] = raw;
  if (typeof high !== "number" || typeof low !== "number" || typeof position !== "number") return null;
  const index = high * 2 ** 32 + low;
  return Number.isSafeInteger(index) ? { index, position } : null;
}

function timeResetOf([text, keepsTtls]: readonly unknown[]): TimeReset | null {
  const fromMs = typeof text === "string" ? (parseSafeInteger(text) ?? -1) : -1;
  return fromMs >= 0 && typeof keepsTtls === "boolean" ? { fromMs, keepsTtls } : null;
}

function memberOf(raw: unknown): Member | null {
  if (!Array.isArray(raw) || ![4, 5, 7].includes(raw.length)) return null;
  const [id, host, port, voting, ...flags]: unknown[] = raw;
  if (
    !flags.every((flag) => typeof flag === "boolean") ||
    (flags.length > 0 && !flags.slice(-2).includes(true))
  )
    return null;
  const [staysLearner, isSpare, isWitness] = flags;
  if (!isNodeId(id) || typeof host !== "string" || typeof port !== "number" || typeof voting !== "boolean")
    return null;
  if (host.length > hostLengthMax || !Number.isInteger(port) || port < 0 || port > 65535) return null;
  return {
    id,
    host,
    port,
    voting,
    ...(staysLearner === true && { staysLearner }),
    ...(isSpare === true && { isSpare }),
    ...(isWitness === true && { isWitness }),
  };
}

/** Whether `bytes` are exactly one value of our subset of msgpack. */
function isPlain(bytes: Uint8Array): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let offset = 0;
  // Values that must still come: each takes a byte at least, which bounds what an array may claim.
  for (let pending = 1; pending > 0; pending--) {
    if (pending > bytes.length - offset) return false;
    const marker = view.getUint8(offset++);
    if (marker < 0x80 || marker === 0xc2 || marker === 0xc3) continue;
    const lengthBytes = lengthBytesOf(marker);
    if (lengthBytes === null || offset + lengthBytes > bytes.length) return false;
    const count = readLength(view, offset, lengthBytes, marker);
    offset += lengthBytes;
    if (isArray(marker)) pending += count;
    else if (isString(marker)) offset += count;
  }
  return offset === bytes.length;
}

function isArray(marker: number): boolean {
  return (marker & 0xf0) === 0x90 || marker === 0xdc || marker === 0xdd;
}

function isString(marker: number): boolean {
  return (marker & 0xe0) === 0xa0 || marker === 0xd9 || marker === 0xda;
}

/** Size of what follows the marker of an integer, a string or an array; null when it is none of ours. */
function lengthBytesOf(marker: number): number | null {
  if (marker >= 0x90 && marker <= 0xbf) return 0;
  if (marker === 0xcc || marker === 0xd9) return 1;
  if (marker === 0xcd || marker === 0xda || marker === 0xdc) return 2;
  return marker === 0xce || marker === 0xdd ? 4 : null;
}

function readLength(view: DataView, offset: number, lengthBytes: number, marker: number): number {
  if (lengthBytes === 1) return view.getUint8(offset);
  if (lengthBytes === 2) return view.getUint16(offset);
  if (lengthBytes === 4) return view.getUint32(offset);
  return isArray(marker) ? marker & 0x0f : marker & 0x1f;
}
