// All fields of a hash, a walk over them, and some at random: HGETALL, HKEYS, HVALS, HSCAN, HRANDFIELD.

import { HashValue } from "../../values/hash/hash-value.ts";
import type { ArgumentSpec, Command, DataCommand } from "../../engine/command.ts";
import {
  type PickedElements,
  pickElements,
  scanElements,
  walkArguments,
  type WalkedElements,
} from "../elements.ts";
import { oneKey } from "../../engine/key-specs.ts";
import { readCollection } from "../typed-entry.ts";
import { picksElements } from "../costs/elements.ts";
import { scansElements } from "../costs/scans.ts";
import { plain } from "../../engine/limits/work.ts";

const key: ArgumentSpec = { name: "key", type: "key", keySpecIndex: 0 };

const hgetall = {
  name: "hgetall",
  scope: "data",
  summary: "Returns all fields of a hash with their values.",
  since: "2.0.0",
  group: "hash",
  complexity: "O(N) with N fields of the hash",
  arity: 2,
  flags: ["readonly"],
  work: plain,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key],
  tips: ["nondeterministic_output_order"],
  run(context, args) {
    const { reply } = context;
    const entry = readCollection(context, args[1] ?? "", HashValue);
    if (entry === null) return;
    reply.map(entry?.value.size ?? 0);
    if (entry === undefined) return;
    const hash = entry.value;
    for (let at = hash.first(); at >= 0; at = hash.next(at)) {
      hash.writeField(at, reply);
      hash.writeValue(at, reply);
    }
  },
} as const satisfies DataCommand;

const hkeys = {
  name: "hkeys",
  scope: "data",
  summary: "Returns the names of all fields of a hash.",
  since: "2.0.0",
  group: "hash",
  complexity: "O(N) with N fields of the hash",
  arity: 2,
  flags: ["readonly"],
  work: plain,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key],
  tips: ["nondeterministic_output_order"],
  run(context, args) {
    const entry = readCollection(context, args[1] ?? "", HashValue);
    if (entry === null) return;
    context.reply.array(entry?.value.size ?? 0);
    if (entry === undefined) return;
    const hash = entry.value;
    for (let at = hash.first(); at >= 0; at = hash.next(at)) hash.writeField(at, context.reply);
  },
} as const satisfies DataCommand;

const hvals = {
  name: "hvals",
  scope: "data",
  summary: "Returns the values of all fields of a hash.",
  since: "2.0.0",
  group: "hash",
  complexity: "O(N) with N fields of the hash",
  arity: 2,
  flags: ["readonly"],
  work: plain,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key],
  tips: ["nondeterministic_output_order"],
  run(context, args) {
    const entry = readCollection(context, args[1] ?? "", HashValue);
    if (entry === null) return;
    context.reply.array(entry?.value.size ?? 0);
    if (entry === undefined) return;
    const hash = entry.value;
    for (let at = hash.first(); at >= 0; at = hash.next(at)) hash.writeValue(at, context.reply);
  },
} as const satisfies DataCommand;

const hscan = {
  name: "hscan",
  scope: "data",
  summary: "Walks over the fields of a hash and their values step by step.",
  since: "2.8.0",
  group: "hash",
  complexity: "O(COUNT) a step, O(N) for the whole walk with N fields",
  arity: -3,
  flags: ["readonly"],
  work: scansElements,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [
    key,
    ...walkArguments,
    { name: "novalues", type: "pure-token", token: "NOVALUES", since: "7.4.0", optional: true },
  ],
  tips: ["nondeterministic_output"],
  run: (context, args) => scanElements(context, args, walkedFields),
} as const satisfies DataCommand;

const hrandfield = {
  name: "hrandfield",
  scope: "data",
  summary:
    "Returns fields of a hash drawn at random: as many different ones, or -count of them in any repetition.",
  since: "6.2.0",
  group: "hash",
  complexity: "O(N) with N fields to return",
  arity: -2,
  flags: ["readonly"],
  work: picksElements,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [
    key,
    {
      name: "options",
      type: "block",
      optional: true,
      arguments: [
        { name: "count", type: "integer" },
        { name: "withvalues", type: "pure-token", token: "WITHVALUES", optional: true },
      ],
    },
  ],
  tips: ["nondeterministic_output"],
  run(context, args) {
    if (args.length > 2) return pickElements(context, args, pickedFields);
    const entry = readCollection(context, args[1] ?? "", HashValue);
    if (entry === null) return;
    if (entry === undefined) return context.reply.nil();
    const { value } = entry;
    value.writeField(value.positionAt(context.random.below(value.size)), context.reply);
  },
} as const satisfies DataCommand;

export const hashListingCommands: readonly Command[] = [hgetall, hkeys, hvals, hscan, hrandfield];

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
