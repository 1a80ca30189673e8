// The clients, operations, features and faults of a history, each of which reduce.ts can leave out.

import type { SeededRandom } from "../../../src/base/random.ts";
import { chance } from "../../differential/generator/values.ts";

export class Parts {
  /** As in `Setting`. */
  percents: Readonly<Record<string, number>> = {};
  /** Those that the run has had, in order, with a description of each. */
  readonly used = new Map<string, () => string>();
  readonly #omitted: ReadonlySet<string>;
  readonly #counts = new Map<string, number>();

  constructor(omitted: ReadonlySet<string> = new Set()) {
    this.#omitted = omitted;
  }

  /** Whether the part with this name is to run. */
  has(name: string, describe = () => name): boolean {
    if (this.#omitted.has(name)) return false;
    this.used.set(name, describe);
    return true;
  }

  /** The same for a part that only `percent` of 100 seeds have. `kind` is its name in `percents`. */
  draws(random: SeededRandom, name: string, percent: number, kind = name): boolean {
    return chance(random, this.percents[kind] ?? percent) && this.has(name);
  }

  /** The same for the next of several parts that `owner` causes. */
  hasNext(owner: string, describe?: () => string): boolean {
    const number = (this.#counts.get(owner) ?? 0) + 1;
    this.#counts.set(owner, number);
    return this.has(`${owner} #${number}`, describe);
  }
}

/** Whether it is a client, a feature or a family of faults, and not one of its operations or faults. */
export function isOwner(name: string): boolean {
  return !name.includes("#");
}
