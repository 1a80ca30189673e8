// What the commands that search ask for. All of them take the same options, in any order; GEORADIUS and its kin have the centre
// and the radius in fixed places before them, GEOSEARCH has them as options.

import { rulesAt } from "../../base/level-rules.ts";
import { parseDouble } from "../../base/numbers/parse-double.ts";
import { parseInt64 } from "../../base/numbers/parse-integer.ts";
import { valueErrors } from "../../resp/value-errors.ts";
import type { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type Position, positionOf } from "./geohash.ts";
import { readPosition } from "./position-text.ts";
import { polygonOf } from "./polygon.ts";
import type { CentredArea, SearchArea } from "./search-area.ts";
import { metresPer } from "./units.ts";

export interface SearchForm {
  /** What says where the area is: a position or a member in a fixed place, with the radius behind it, or options. */
  readonly centre: "position" | "member" | "options";
  /** Whether the result goes into a key: never, into that of an option, or into the first argument. */
  readonly stores: "never" | "optionally" | "always";
}

export interface SearchOptions {
  order: "found" | "nearest" | "farthest";
  /** How many members at most; Infinity for all. */
  count: number;
  /** The first ones found will do. */
  any: boolean;
  withPosition: boolean;
  withDistance: boolean;
  withScore: boolean;
  /** Where to store the result; null to answer it. */
  storeKey: string | null;
  /** The scores to store are distances. */
  storesDistances: boolean;
}

/** The shape and the unit in which its lengths and distances are told. */
interface Shape {
  readonly lengths: Omit<CentredArea, "centre">;
  readonly metresPerUnit: number;
}

export interface SearchRequest {
  readonly area: SearchArea;
  readonly metresPerUnit: number;
  readonly options: SearchOptions;
}

/** Options that are a word alone. */
const words: ReadonlyMap<string, Partial<SearchOptions>> = new Map<string, Partial<SearchOptions>>([
  ["withcoord", { withPosition: true }],
  ["withdist", { withDistance: true }],
  ["withhash", { withScore: true }],
  ["asc", { order: "nearest" }],
  ["desc", { order: "farthest" }],
  ["any", { any: true }],
]);

/** Without the key to search there are no members: the centre does not matter, for nothing will be searched. */
const nowhere: Position = { longitude: 0, latitude: 0 };
const nothing: Shape = {
  lengths: { kind: "circle", halfWidth: 0, halfHeight: 0, radius: 0 },
  metresPerUnit: 1,
};

/** Reads one call; of no use after that. Errors come in the order in which Redis finds them. */
export class SearchReader {
  readonly #args: readonly string[];
  readonly #form: SearchForm;
  readonly #source: SortedSetValue | undefined;
  readonly #options: SearchOptions = {
    order: "found",
    count: Infinity,
    any: false,
    withPosition: false,
    withDistance: false,
    withScore: false,
    storeKey: null,
    storesDistances: false,
  };
  #from: "nothing" | "member" | "position" = "nothing";
  #centre = nowhere;
  #shape: Shape | null = null;
  #vertices: Position[] | null = null;
  readonly #level: number;
  /** The next argument to read. */
  #at: number;

  /** `source` is what the key to search holds. */
  constructor(args: readonly string[], form: SearchForm, source: SortedSetValue | undefined, level: number) {
    this.#level = level;
    this.#args = args;
    this.#form = form;
    this.#source = source;
    this.#at = form.stores === "always" ? 3 : 2;
    if (form.stores === "always") this.#options.storeKey = args[1] ?? "";
  }

  /** The request; or the text of the error to answer. */
  read(): SearchRequest | string {
    const error = this.#readFixed() ?? this.#readOptions() ?? this.#conflict();
    if (error !== null) return error;
    if (this.#vertices !== null)
      return { area: polygonOf(this.#vertices), metresPerUnit: 1, options: this.#options };
    const { lengths, metresPerUnit } = this.#shape ?? nothing;
    return { area: { ...lengths, centre: this.#centre }, metresPerUnit, options: this.#options };
  }

  #readFixed(): string | null {
    const { centre } = this.#form;
    if (centre === "options") return null;
    if (centre === "position") return this.#readCentre() ?? this.#readCircle();
    if (this.#source !== undefined) return this.#readMember() ?? this.#readCircle();
    this.#at += 3;
    return null;
  }

  #readOptions(): string | null {
    while (this.#at < this.#args.length) {
      const word = this.#next().toLowerCase();
      const alone = words.get(word);
      if (alone !== undefined) Object.assign(this.#options, alone);
      else {
        const error = this.#readOption(word);
        if (error !== null) return error;
      }
    }
    return null;
  }

  #readOption(word: string): string | null {
    const left = this.#args.length - this.#at;
    const { centre, stores } = this.#form;
    if (word === "count" && left >= 1) return this.#readCount();
    if (word === "storedist" && stores === "always") {
      this.#options.storesDistances = true;
      return null;
    }
    if ((word === "store" || word === "storedist") && stores === "optionally" && left >= 1) {
      this.#options.storeKey = this.#next();
      this.#options.storesDistances = word === "storedist";
      return null;
    }
    if (centre !== "options") return errors.syntax;
    const isFirst = this.#from === "nothing" && this.#shape === null;
    if (word === "bypolygon" && left >= 2 && isFirst && rulesAt(this.#level).hasRedis8Commands)
      return this.#readPolygon();
    if (this.#vertices !== null) return errors.syntax;
    const kind = this.#shape?.lengths.kind;
    if (word === "frommember" && left >= 1 && this.#from !== "position") return this.#readMember();
    if (word === "fromlonlat" && left >= 2 && this.#from !== "member") return this.#readCentre();
    if (word === "byradius" && left >= 2 && kind !== "box") return this.#readCircle();
    if (word === "bybox" && left >= 3 && kind !== "circle") return this.#readBox();
    return errors.syntax;
  }

  /** What is wrong with options that are right one by one. */
  #conflict(): string | null {
    const { storeKey, withPosition, withDistance, withScore, any, count } = this.#options;
    const { centre, stores } = this.#form;
    if (storeKey !== null && (withPosition || withDistance || withScore))
      return errorFor.storeWithDetails(stores === "always" ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS");
    const commandName = this.#args[0] ?? "";
    const needsShape = centre === "options" && this.#vertices === null;
    if (needsShape && this.#from === "nothing")
      return errorFor.exactlyOneOf("FROMMEMBER or FROMLONLAT", commandName);
    if (needsShape && this.#shape === null) return errorFor.exactlyOneOf("BYRADIUS and BYBOX", commandName);
    return any && count === Infinity ? errors.anyWithoutCount : null;
  }

  #readCount(): string | null {
    const count = parseInt64(this.#next());
    if (count === null) return errors.notAnInteger;
    if (count <= 0n) return errors.countNotAboveZero;
    this.#options.count = Number(count);
    return null;
  }

  #readMember(): string | null {
    this.#from = "member";
    const member = this.#next();
    if (this.#source === undefined) return null;
    const score = this.#source.scoreOf(member);
    if (score === undefined) return errors.memberWithoutPosition;
    this.#centre = positionOf(score);
    return null;
  }

  #readCentre(): string | null {
    this.#from = "position";
    const centre = readPosition(this.#next(), this.#next());
    if (typeof centre === "string") return centre;
    this.#centre = centre;
    return null;
  }

  #readCircle(): string | null {
    const radius = parseDouble(this.#next());
    if (radius === null) return errors.radiusNotANumber;
    if (radius < 0) return errors.radiusNegative;
    const unit = metresPer(this.#next());
    if (unit === undefined) return errors.unitInvalid;
    const metres = radius * unit;
    this.#shape = {
      lengths: { kind: "circle", halfWidth: metres, halfHeight: metres, radius: metres },
      metresPerUnit: unit,
    };
    return null;
  }

  #readBox(): string | null {
    const width = parseDouble(this.#next());
    if (width === null) return errors.widthNotANumber;
    const height = parseDouble(this.#next());
    if (height === null) return errors.heightNotANumber;
    if (width < 0 || height < 0) return errors.boxNegative;
    const unit = metresPer(this.#next());
    if (unit === undefined) return errors.unitInvalid;
    this.#shape = {
      lengths: {
        kind: "box",
        halfWidth: (width * unit) / 2,
        halfHeight: (height * unit) / 2,
        radius: Math.sqrt((width / 2) * (width / 2) + (height / 2) * (height / 2)) * unit,
      },
      metresPerUnit: unit,
    };
    return null;
  }

  #readPolygon(): string | null {
    const count = parseInt64(this.#next());
    if (count === null || BigInt.asIntN(32, count) !== count) return valueErrors.vertexCountInvalid;
    if (count < 3n || 2 * Number(count) > this.#args.length - this.#at) return valueErrors.verticesTooFew;
    this.#vertices = [];
    while (this.#vertices.length < count) {
      const vertex = readPosition(this.#next(), this.#next());
      if (typeof vertex === "string") return vertex;
      this.#vertices.push(vertex);
    }
    return null;
  }

  #next(): string {
    return this.#args[this.#at++] ?? "";
  }
}
