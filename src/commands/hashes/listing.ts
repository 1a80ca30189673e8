// All fields of a hash, a walk over them, and some at random: HGETALL, HKEYS, HVALS, HSCAN, HRANDFIELD.

import type { Arguments } from "../../base/argument-views.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import {
  type PickedElements,
  pickElements,
  scanElements,
  walkArguments,
  type WalkedElements,
} from "../elements.ts";
import { readCollection } from "../typed-entry.ts";
import { picksElements } from "../costs/elements.ts";
import { scansElements } from "../costs/scans.ts";
import { plain } from "../../engine/limits/work.ts";
import { commandFamily } from "../family.ts";
import type { DataContext } from "../../engine/context.ts";

const listings = commandFamily(
  {
    since: "2.0.0",
    group: "hash",
    complexity: "O(N) with N fields of the hash",
    flags: ["readonly"],
    work: plain,
    keys: ["RO access"],
    syntax: "key",
    tips: ["nondeterministic_output_order"],
  },
  [
    {
      name: "hgetall",
      summary: "Returns all fields of a hash with their values.",
      ...onBytes((context, args) => answerAll(context, args, "both")),
    },
    {
      name: "hkeys",
      summary: "Returns the names of all fields of a hash.",
      ...onBytes((context, args) => answerAll(context, args, "fields")),
    },
    {
      name: "hvals",
      summary: "Returns the values of all fields of a hash.",
      ...onBytes((context, args) => answerAll(context, args, "values")),
    },
  ],
);

const hscan = dataCommand({
  name: "hscan",
  summary: "Walks over the fields of a hash and their values step by step.",
  since: "2.8.0",
  group: "hash",
  complexity: "O(COUNT) a step, O(N) for the whole walk with N fields",
  flags: ["readonly"],
  work: scansElements,
  keys: ["RO access"],
  syntax: `key ${walkArguments} [NOVALUES]@7.4.0`,
  tips: ["nondeterministic_output"],
  run: (context, args) => scanElements(context, args, walkedFields),
});

const hrandfield = dataCommand({
  name: "hrandfield",
  summary:
    "Returns fields of a hash drawn at random: as many different ones, or -count of them in any repetition.",
  since: "6.2.0",
  group: "hash",
  complexity: "O(N) with N fields to return",
  flags: ["readonly"],
  work: picksElements,
  keys: ["RO access"],
  syntax: "key options=[count:int [WITHVALUES]]",
  tips: ["nondeterministic_output"],
  run: (context, args) => pickElements(context, args, pickedFields),
});

export const hashListingCommands: readonly Command[] = [...listings, hscan, hrandfield];

const walkedFields: WalkedElements<HashValue> = {
  type: HashValue,
  nameAt: (hash, at) => hash.fieldAt(at),
  width: 2,
  write(hash, at, reply) {
    hash.writeField(at, reply);
    hash.writeValue(at, reply);
  },
};

const pickedFields: PickedElements<HashValue> = {
  type: HashValue,
  writeName: (hash, at, reply) => hash.writeField(at, reply),
  rest: { option: "withvalues", write: (hash, at, reply) => hash.writeValue(at, reply) },
};

function answerAll(context: DataContext, args: Arguments, wanted: "fields" | "values" | "both"): void {
  const { reply } = context;
  const entry = readCollection(context, args[1] ?? "", HashValue);
  if (entry === null) return;
  const hash = entry?.value;
  if (wanted === "both") reply.map(hash?.size ?? 0);
  else reply.array(hash?.size ?? 0);
  if (hash === undefined) return;
  for (let at = hash.first(); at >= 0; at = hash.next(at)) {
    if (wanted !== "values") hash.writeField(at, reply);
    if (wanted !== "fields") hash.writeValue(at, reply);
  }
}
