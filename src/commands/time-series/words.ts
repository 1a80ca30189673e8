// The arguments of a time series command. As in RedisTimeSeries, an option is found wherever its word first occurs, also in the place of a key
// or a label, and unknown words are ignored. A live import repeats that module's commands, so they must mean the same here.

import { parseDouble } from "../../base/numbers/parse-double.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { errorFor } from "../../resp/errors.ts";
import { refuse } from "./errors.ts";

/** No option has a longer word. */
const wordLengthMax = 16;

export class Words {
  readonly args: readonly string[];
  /** In lower case; "" for a long argument. */
  readonly lower: readonly string[];

  constructor(args: readonly string[]) {
    this.args = args;
    this.lower = args.map((arg) => (arg.length > wordLengthMax ? "" : arg.toLowerCase()));
  }

  /** -1 if the word, which is in lower case, does not occur. */
  find(word: string, from: number = 1): number {
    return this.lower.indexOf(word, from);
  }

  has(word: string): boolean {
    return this.find(word) > 0;
  }

  /** Null if the argument is missing or malformed, here and below. */
  integerAt(at: number): number | bigint | null {
    return parseInteger(this.args[at] ?? "");
  }

  timeAt(at: number): number | bigint | null {
    const time = this.integerAt(at);
    return time === null || time < 0 ? null : time;
  }

  doubleAt(at: number): number | null {
    return parseDouble(this.args[at] ?? "");
  }

  /** The word after `at`. Without one the call has too few arguments. */
  after(at: number): string {
    return this.lower[at + 1] ?? this.refuseArity();
  }

  refuseArity(): never {
    return refuse(errorFor.wrongArity(this.lower[0]!));
  }
}
