// One call as the formulas of a `Work` see it: its arguments, and the data, which are read without counting as an access.

import { type Arguments, argumentsOf, type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import type { Collection } from "../../values/collections/collection.ts";
import type { Database } from "../../keyspace/database.ts";
import { isString } from "../../values/value.ts";
import type { Budget } from "../../script/script-engine.ts";
import type { DataContext } from "../context.ts";

/** A value that counts how far it is walked; see values/collections/visits.ts. */
interface Walked {
  readonly visits: number;
}

const stepsPerVisit = 1.5;
const noBudget: Budget = { stepsLeft: 0 };
const noArguments: readonly string[] = [];

/** Measures one call after the other. Only between `begin` and `end`. */
export class WorkMeter {
  /** A formula that has to look up many keys samples one in every `stride`. */
  readonly stride: number;
  /** The arguments, for a formula that needs no strings. */
  views: Arguments = noArguments;
  /** A number that `Work.before` saves for `Work.after`; 0 at first. */
  saved = 0;
  #given: GivenArguments = noArguments;
  #context: DataContext | null = null;
  #dbIndex = 0;
  #budget = noBudget;
  readonly #walked: Walked[] = [];
  #visitsBefore = 0;

  constructor(stride = 1) {
    this.stride = stride;
  }

  /** To be called before each call. */
  begin(context: DataContext, dbIndex: number, args: GivenArguments, budget: Budget): void {
    this.#given = args;
    this.views = argumentsOf(args);
    this.saved = 0;
    this.#context = context;
    this.#dbIndex = dbIndex;
    this.#budget = budget;
    this.#visitsBefore = 0;
    while (this.#walked.length > 0) this.#walked.pop();
  }

  /** Drops all references, after the last call. */
  end(): void {
    this.views = this.#given = noArguments;
    this.#context = null;
    this.#budget = noBudget;
    while (this.#walked.length > 0) this.#walked.pop();
  }

  get args(): readonly string[] {
    return stringsOf(this.#given);
  }

  get context(): Pick<DataContext, "budget" | "keyspace" | "nowMs" | "part" | "random" | "spansShards"> {
    return this.#context!;
  }

  get db(): Database {
    return this.#context!.keyspace.db(this.#dbIndex);
  }

  /** A formula that has to walk the data stops when it has found more work than this. */
  get stepsLeft(): number {
    return this.#budget.stepsLeft;
  }

  /** The collection in the key `args[at]`; undefined for a string, or without the key. */
  collectionAt(at: number): Collection | undefined {
    const entry = this.db.peek(this.views[at] ?? "");
    const object = entry === undefined || entry.isLost ? null : entry.object;
    return object === null || isString(object) ? undefined : object;
  }

  /** The length of the string in the key `args[at]`; 0 for a collection, or without the key. */
  lengthAt(at: number): number {
    const entry = this.db.peek(this.views[at] ?? "");
    return entry !== undefined && entry.type === "string" && !entry.isLost ? entry.stringLength : 0;
  }

  /** Charges the call for how far it walks in `value`. Call it once for each value. */
  countVisits(value: Walked): void {
    this.#walked.push(value);
    this.#visitsBefore += value.visits;
  }

  /** After the call: the charge for its walks. */
  visitSteps(): number {
    let visits = 0;
    for (let at = 0; at < this.#walked.length; at++) visits += this.#walked[at]!.visits;
    return (visits - this.#visitsBefore) * stepsPerVisit;
  }
}
