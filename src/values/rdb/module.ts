// Values of modules, and what modules keep beside their keys. Both are written so that they can be passed over by those
// who do not have the module: an id, then parts until one of kind 0, each a length that says its kind, and its content.

import { bytesOf } from "../../base/byte-strings.ts";
import type { RdbInput, Steps } from "./rdb-input.ts";
import { length64, readLength, skipString } from "./strings.ts";

/** The number that precedes the value of any module. */
export const moduleFormat = 7;

const nameChars = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
const nameLength = 9;
const versionBits = 10n;

/** Passes over an id and all parts; gives the name that the id stands for. */
export function* skipModuleData(input: RdbInput): Steps<string> {
  const { name } = yield* readModuleId(input);
  yield* skipParts(input);
  return name;
}

/**
 * Passes over what modules keep about one key: their count, for each an id of 4 bytes, lowest first, and its parts. Gives the
 * names that the ids stand for: they have 6 bits for each of four chars, and 8 for other things.
 */
export function* skipKeyMetadata(input: RdbInput): Steps<string[]> {
  const names: string[] = [];
  for (let left = yield* readLength(input); left > 0; left--) {
    const id = yield* input.int32();
    names.push(`META-${nameOf(BigInt(id >>> 8), 4)}`);
    yield* skipParts(input);
  }
  return names;
}

/** Passes over all parts up to the one of kind 0. */
export function* skipParts(input: RdbInput): Steps<void> {
  for (;;) {
    const kind = yield* readLength(input);
    switch (kind) {
      case 0:
        return;
      case 1: // signed integer
      case 2: // unsigned integer
        yield* readLength(input);
        break;
      case 3: // float
        yield* input.skip(4);
        break;
      case 4: // double
        yield* input.skip(8);
        break;
      case 5:
        yield* skipString(input);
        break;
      default:
        throw input.damage("a part of a module's data", input.offset - 1);
    }
  }
}

/** An id has 6 bits for each of the name's nine chars, and 10 for the version of the module's format. */
export function* readModuleId(input: RdbInput): Steps<{ readonly name: string; readonly version: number }> {
  if ((yield* input.byte()) !== length64) throw input.damage("a module's id", input.offset - 1);
  const id = (yield* input.bytes(8)).readBigUInt64BE();
  return {
    name: nameOf(id >> versionBits, nameLength),
    version: Number(BigInt.asUintN(Number(versionBits), id)),
  };
}

/** The name in the id of the module's value in a DUMP payload, which need not be intact; null for a value of another format. */
export function moduleNameInPayload(payload: string): string | null {
  if (payload.charCodeAt(0) !== moduleFormat) return null;
  const id = bytesOf(payload.slice(2, 10).padEnd(8, "\0")).readBigUInt64BE();
  return nameOf(id >> versionBits, nameLength);
}

/** The id that `readModuleId` reads. */
export function moduleIdOf(name: string, version: number): bigint {
  const bits = [...name].reduce((sum, char) => (sum << 6n) | BigInt(nameChars.indexOf(char)), 0n);
  return (bits << versionBits) | BigInt(version);
}

function nameOf(bits: bigint, length: number): string {
  let rest = bits;
  let name = "";
  while (name.length < length) {
    name = (nameChars[Number(rest & 0x3fn)] ?? "") + name;
    rest >>= 6n;
  }
  return name;
}
