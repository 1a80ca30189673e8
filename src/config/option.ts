// The shape of one row of the option table, and the types that follow from it. From a row come the flag, the environment
// variable, the line of the configuration file, CONFIG GET and SET, `--help` and the table in docs/reference/options.md; nothing about
// an option is said a second time. What an option means is known only where it is used.

import type { TimeUnit } from "./time-value.ts";

export const optionGroups = [
  "network",
  "security",
  "encryption",
  "process",
  "clients",
  "time series",
  "cluster start",
  "raft timing",
  "replication",
  "log and reads",
  "archive",
] as const;
export type OptionGroup = (typeof optionGroups)[number];

/** `host:port` with the brackets of an IPv6 host taken off. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Bytes of unsent replies at which a client is cut off: at once past `hardBytes`, and past `softBytes` once that has
 * lasted for `softSeconds`. Zero means no limit. */
export interface BufferLimit {
  readonly hardBytes: number;
  readonly softBytes: number;
  readonly softSeconds: number;
}

export const clientClasses = ["normal", "replica", "pubsub"] as const;
export type ClientClass = (typeof clientClasses)[number];
export type BufferLimits = Readonly<Record<ClientClass, BufferLimit>>;

/** `members` are the data nodes and the witnesses. */
export type NodeSet = "members" | "data-nodes" | "none";

interface RowBase {
  /** As in CONFIG GET, lower case. */
  readonly name: string;
  /** `start`: only by flag, environment or file. `init`: also by CONFIG SET until the node is part of a cluster. Left out: at any time. */
  readonly when?: "start" | "init";
  /**
   * Whose value it is that CONFIG SET gives: the node's when left out. `cluster` is for what clients take for the behaviour of the
   * data: told to one node it counts on all, and before whatever a node was started with.
   */
  readonly scope?: "cluster";
  /**
   * The nodes that should have the same value, which `vlot doctor` checks; `data-nodes` when left out. `none` states that clients see no
   * difference when a node with another value leads.
   */
  readonly sameOn?: NodeSet;
  /** The new nodes that copy the value from their cluster unless they set it; those of `sameOn` when left out. */
  readonly copiedBy?: NodeSet;
  /** In the notation of the configuration file; empty when left out. */
  readonly default?: string;
  /** Plain English, with the trade-off. Shown by `--help` and in docs/reference/options.md. */
  readonly help: string;
  /** RedisRaft's: also known as `raft.<name>`, and listed so. `shared`: listed without the prefix as well. */
  readonly raft?: true | "shared";
  /** Names of older versions, and of other servers, that are understood too. */
  readonly aliases?: readonly string[];
  /** CONFIG GET shows it only when asked by its exact name. */
  readonly hidden?: true;
  /** Its value never goes to a log or a screen. The table also gets the option `<name>-file`, which reads the value from a file. */
  readonly secret?: true;
}

interface NumberRow extends RowBase {
  readonly type: "integer" | "memory";
  readonly min: number;
  readonly max: number | bigint;
  /** The option is a time. A bare number counts this unit, and a value may name another one. */
  readonly unit?: TimeUnit;
  /** Redis has this time option too, so CONFIG SET refuses a value without a unit with Redis' text, which does not name the unit. */
  readonly hasRedisErrors?: true;
  readonly multipleOf?: number;
  /** Redis takes more, which counts as `max`. */
  readonly isCapped?: true;
}

interface EnumRow extends RowBase {
  readonly type: "enum";
  readonly values: readonly string[];
  /**
   * This is another name for that option, whose words stand in the same order: set one and the other says the same. The
   * program reads only that one.
   */
  readonly sameAs?: string;
  /** Words that other servers have, and the nearest ones here. */
  readonly otherWords?: Readonly<Record<string, string>>;
}

interface StringRow extends RowBase {
  readonly type: "string";
  /** What is wrong with this value, or null. */
  readonly check?: (text: string) => string | null;
  /** What CONFIG GET shows in place of the value. */
  readonly shown?: (text: string) => string;
}

interface PathRow extends RowBase {
  readonly type: "path";
  /** CONFIG GET shows where it leads from the root. */
  readonly isShownWhole?: true;
}

interface PlainRow extends RowBase {
  readonly type:
    | "boolean"
    | "words"
    | "address"
    | "addresses"
    | "buffer-limits"
    | "percentiles"
    | "event-classes"
    | "memory-or-percent";
}

type DeclaredRow = NumberRow | EnumRow | StringRow | PathRow | PlainRow;

/** What `inGroup` adds to each row. */
type Completed = { readonly group: OptionGroup; readonly default: string };

/** One row of the table. */
export type OptionRow = DeclaredRow & Completed;

/** Rows that `--help` and the manual list under the heading `group`. */
export function inGroup<const Rows extends readonly DeclaredRow[]>(
  group: OptionGroup,
  rows: Rows,
): readonly (Rows[number] & Completed)[] {
  return rows.map((row: Rows[number]) => ({ ...row, group, default: row.default ?? "" }));
}

/** Whether a node should have the same value as the others. */
export function isComparedOn(row: OptionRow, isWitness: boolean): boolean {
  return concerns(row, row.sameOn, isWitness);
}

/** Whether a new node copies the value from its cluster. */
export function isCopiedBy(row: OptionRow, isWitness: boolean): boolean {
  return concerns(row, row.copiedBy ?? row.sameOn, isWitness);
}

/** An option with two names counts once. */
function concerns(row: OptionRow, nodes: NodeSet | undefined, isWitness: boolean): boolean {
  if (row.type === "enum" && row.sameAs !== undefined) return false;
  return isWitness ? nodes === "members" : nodes !== "none";
}

interface ValueByType {
  readonly integer: number;
  /** Bytes. */
  readonly memory: number;
  /** Bytes as digits, or digits and `%`. */
  readonly "memory-or-percent": string;
  readonly boolean: boolean;
  readonly enum: string;
  /** A byte string, as everything that is compared with what clients send. */
  readonly string: string;
  /** A native string, ready for the file system. */
  readonly path: string;
  readonly words: readonly string[];
  /** Null when the option is empty. */
  readonly address: Address | null;
  readonly addresses: readonly Address[];
  readonly "buffer-limits": BufferLimits;
  /** Each from 0 to 100. */
  readonly percentiles: readonly number[];
  /** One letter for each class of keyspace notifications that is on, and for where they are sent. */
  readonly "event-classes": ReadonlySet<string>;
}

/** What `Config.get` gives for a row: the union of an enum's own words, else the type's value. */
export type ValueOf<Row extends OptionRow> = Row extends { type: "enum"; values: readonly (infer Word)[] }
  ? Word
  : ValueByType[Row["type"]];

export type AnyValue = ValueByType[keyof ValueByType];

/** The largest value of an option that Redis keeps in a C int. */
export const intMax = 2_147_483_647;
/** The same for an unsigned int, and for a 64-bit integer. */
export const unsignedIntMax = 4_294_967_295;
export const longMax = 9_223_372_036_854_775_807n;
export const unsignedLongMax = 18_446_744_073_709_551_615n;

/** The types with bounds that many rows have. */
export const ranges = {
  portNumber: { type: "integer", min: 0, max: 65535 },
  positiveMilliseconds: { type: "integer", min: 1, max: intMax, unit: "ms" },
  milliseconds: { type: "integer", min: 0, max: intMax, unit: "ms" },
  positiveSeconds: { type: "integer", min: 1, max: intMax, unit: "s" },
  seconds: { type: "integer", min: 0, max: intMax, unit: "s" },
  count: { type: "integer", min: 0, max: intMax },
  positiveCount: { type: "integer", min: 1, max: intMax },
  longCount: { type: "integer", min: 0, max: longMax },
  /** -1 turns the feature off. */
  longThreshold: { type: "integer", min: -1, max: longMax },
  size: { type: "memory", min: 0, max: longMax },
  safeSize: { type: "memory", min: 0, max: Number.MAX_SAFE_INTEGER },
} as const;
