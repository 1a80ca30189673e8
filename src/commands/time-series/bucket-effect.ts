// The effect of a rule that has written a bucket. One TS.MADD can have a million of them, which are all kept until it ends. As numbers each
// takes 48 bytes, and as arguments about 250.

import { recordGarbage } from "../../base/command-garbage.ts";
import { formatDouble } from "../../base/numbers/format-double.ts";
import type { Effect } from "../../engine/effects/effect.ts";

/** The array and the texts of the two numbers. */
const argumentsBytes = 150;

export class BucketEffect implements Effect {
  readonly dbIndex: number;
  readonly #key: string;
  readonly #time: number;
  readonly #value: number;

  constructor(dbIndex: number, key: string, time: number, value: number) {
    this.dbIndex = dbIndex;
    this.#key = key;
    this.#time = time;
    this.#value = value;
  }

  get args(): readonly string[] {
    recordGarbage(argumentsBytes);
    return ["TS.ADD", this.#key, String(this.#time), formatDouble(this.#value), "ON_DUPLICATE", "LAST"];
  }
}
