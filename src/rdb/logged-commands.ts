// The commands in an append-only file, as a server has written them one after the other:
//
//   *<count> CR LF   then <count> times   $<length> CR LF <length bytes> CR LF
//   #<anything> CR LF                     an annotation, such as the time (#TS:1700000000)

import { stringBytesMax } from "../values/value.ts";
import { RdbError } from "../values/rdb/rdb-error.ts";
import type { RdbInput, Steps } from "../values/rdb/rdb-input.ts";

/** A command with its name and arguments, at least one. */
export interface LoggedCommand {
  readonly kind: "command";
  readonly args: readonly string[];
  /** Where it begins in its file. */
  readonly offset: number;
}

const asterisk = 0x2a;
const dollar = 0x24;
const hash = 0x23;
const carriageReturn = 0x0d;
const lineFeed = 0x0a;
const zero = 0x30;
const digitsMax = 10;

const textFinding =
  "the file's line endings have changed, so it was converted as text: copy the original again in binary mode";

/** Whether commands or annotations begin with this byte; null is the end. */
export function beginsCommands(byte: number | null): boolean {
  return byte === asterisk || byte === hash;
}

/** Gives all commands up to the end; null when it needs more bytes. */
export function* readCommands(input: RdbInput): Generator<LoggedCommand | null, void, void> {
  for (;;) {
    input.part = "a command";
    const first = yield* input.peek();
    if (first === null) return;
    if (first === hash) {
      while ((yield* input.byte()) !== lineFeed);
      continue;
    }
    const { offset } = input;
    input.recordOffset = offset;
    const args: string[] = [];
    for (let left = yield* readNumber(input, asterisk); left > 0; left--) {
      const length = yield* readNumber(input, dollar);
      input.expect(length);
      if (length > stringBytesMax)
        throw new RdbError(
          "UNSUPPORTED",
          input.offset,
          `an argument of ${length} bytes is too long for vlot`,
        );
      args.push((yield* input.bytes(length)).latin1Slice());
      yield* readLineEnd(input);
    }
    if (args.length === 0) throw input.damage("a command with a name", offset);
    yield { kind: "command", args, offset };
  }
}

/** The digits of a line that begins with `mark`. */
function* readNumber(input: RdbInput, mark: number): Steps<number> {
  const { offset } = input;
  const fail = (): RdbError => input.damage(`'${String.fromCharCode(mark)}' and a number`, offset);
  if ((yield* input.byte()) !== mark) throw fail();
  let value = 0;
  for (let digits = 0; ; digits++) {
    const byte = yield* input.byte();
    if (byte === carriageReturn && digits > 0) break;
    if (byte === lineFeed && offset === 0) throw new RdbError("NOT_RDB", 0, textFinding);
    if (byte < zero || byte > zero + 9 || digits === digitsMax) throw fail();
    value = value * 10 + byte - zero;
  }
  if ((yield* input.byte()) !== lineFeed) throw fail();
  return value;
}

function* readLineEnd(input: RdbInput): Steps<void> {
  const { offset } = input;
  if ((yield* input.byte()) !== carriageReturn || (yield* input.byte()) !== lineFeed)
    throw input.damage("the end of an argument", offset);
}
