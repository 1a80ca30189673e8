// The shards of a cluster and the slot migrations between them, from what CLUSTER SHARDS and CLUSTER GETSLOTMIGRATIONS answer.

import type { Address } from "../config/option.ts";
import type { ReplyValue } from "../resp/reply-parser.ts";
import type { SlotRange } from "../shard-state/slots.ts";
import { fieldsOf, integerOf, itemsOf, textOf } from "./reply-values.ts";

export interface ShardPlace {
  readonly id: string;
  readonly slots: readonly SlotRange[];
  /** The leader first, as far as the answering node knows. */
  readonly nodes: readonly Address[];
}

/** An outgoing slot migration, as GETSLOTMIGRATIONS reports it. */
export interface KnownMigration {
  readonly target: string;
  readonly slots: readonly SlotRange[];
  readonly state: string;
  readonly begunSeconds: number;
  /** The number of parts in which the slots migrate, and how many of them are done. */
  readonly parts: number;
  readonly partsDone: number;
}

/** The last digits of a node's name identify the node; the digits before them identify its shard. */
const nodeDigits = 8;

const ends: ReadonlySet<string> = new Set(["success", "cancelled", "failed"]);

/** Whether the migration has not ended yet, successfully or otherwise. */
export function isUnderWay({ state }: KnownMigration): boolean {
  return !ends.has(state);
}

/** Null for what is no list of shards, such as an error. */
export function shardPlacesIn(reply: ReplyValue, isEncrypted: boolean): readonly ShardPlace[] | null {
  if (reply.kind !== "array") return null;
  return reply.items.flatMap((item) => {
    const fields = fieldsOf(item);
    const nodes = itemsOf(fields.get("nodes")).map(fieldsOf);
    const [first] = nodes;
    if (first === undefined) return [];
    const numbers = itemsOf(fields.get("slots")).map(integerOf);
    const slots = numbers.flatMap((start, at) =>
      at % 2 === 0 ? [{ first: start, last: numbers[at + 1] ?? start }] : [],
    );
    return [
      { id: shardIn(first.get("id")), slots, nodes: nodes.map((node) => addressIn(node, isEncrypted)) },
    ];
  });
}

/** A shard's outgoing migrations, including finished ones; none if the reply is not a list of migrations. */
export function outgoingMigrationsIn(
  reply: ReplyValue | { readonly kind: "unreachable" },
): readonly KnownMigration[] {
  if (reply.kind !== "array") return [];
  return reply.items.flatMap((item) => {
    const fields = fieldsOf(item);
    if (textOf(fields.get("operation")) !== "EXPORT") return [];
    const ranges = textOf(fields.get("slot_ranges")).split(" ");
    const state = textOf(fields.get("state"));
    // Builds of feature level 7 report each part as a migration of its own.
    const isOfJob = fields.has("moves");
    return [
      {
        target: shardIn(fields.get("target_node")),
        slots: ranges.map((range) => {
          const [first = 0, last = first] = range.split("-").map(Number);
          return { first, last };
        }),
        state,
        begunSeconds: integerOf(fields.get("create_time")),
        parts: isOfJob ? integerOf(fields.get("moves")) : 1,
        partsDone: isOfJob ? integerOf(fields.get("moves_done")) : Number(state === "success"),
      },
    ];
  });
}

function addressIn(node: ReadonlyMap<string, ReplyValue>, isEncrypted: boolean): Address {
  const port = integerOf(node.get("port"));
  const tlsPort = integerOf(node.get("tls-port"));
  return { host: textOf(node.get("ip")), port: isEncrypted ? tlsPort || port : port || tlsPort };
}

function shardIn(nodeName: ReplyValue | undefined): string {
  return textOf(nodeName).slice(0, -nodeDigits);
}
