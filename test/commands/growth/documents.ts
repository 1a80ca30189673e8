// Indexes one growing document, for each type of field with each of its options: it is added, written again, replaced and deleted. The whole
// work must be linear in the document, and only a few steps for each byte may fall between two pauses.

import { utf8Of } from "../../../src/base/byte-strings.ts";
import { stoppedClock } from "../../../src/base/slices.ts";
import { DocumentSource } from "../../../src/search/document-source.ts";
import { IndexContents } from "../../../src/search/index-contents.ts";
import { type Field, fieldFlags, schemaOf } from "../../../src/search/schema.ts";
import { NodeState } from "../../search/node-state.ts";
import { range } from "./stored.ts";

const counts = globalThis.workCounts;
const sliceSteps = 2000;
/** By how many steps the longest slice may grow with each byte of the document. Some work has no pauses: see `kindOf`. */
const sliceStepsPerByte = { deletion: 0.1, tags: 0.5, usual: 2, path: 5, atOnce: 20 };
/** Ten times the document may take so many times the steps; an order takes more than ten. */
const growthMax = 14;

const word = (at) => `w${(at * 7919).toString(36)}ing`;
const han = (at) => utf8Of(String.fromCharCode(0x4e00 + ((at * 7919) % 6000)));
const joined = (separator, make) => (n, from) => range(n, (at) => make(from + at)).join(separator);
const list = (make) => (n, from) => range(n, (at) => make(from + at));
const oneValue = {
  "one word": (n, from) => `${from}${"Ab".repeat(4 * n)}`,
  "one word of escapes": (n, from) => `${from}${"\\-".repeat(4 * n)}`,
  "one word beyond ASCII": (n, from) => `${from}${utf8Of("ßΣ").repeat(2 * n)}`,
  "one word that is not UTF-8": (n, from) => `${from}\xff${"Ab".repeat(4 * n)}`,
};
const vectorOptions = "6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2";

/** By type: the field's own options, and values of size `n`. A string is stored in a hash, and an array in JSON. */
const types = {
  TEXT: {
    options: ["", "PHONETIC dm:en"],
    values: {
      "different words": joined(" ", word),
      "equal words": (n, from) => `${word(from)} `.repeat(n),
      "stop words": (n) => "a ".repeat(4 * n),
      "Chinese words": joined("", han),
      texts: list(word),
      ...oneValue,
    },
  },
  TAG: {
    options: [""],
    values: {
      tags: joined(",", word),
      "empty tags": (n) => ",".repeat(8 * n),
      texts: list(word),
      ...oneValue,
    },
  },
  NUMERIC: {
    options: [""],
    values: { numbers: list((at) => at * 7919), "one number": (n) => "1".repeat(8 * n) },
  },
  GEO: { options: [""], values: { positions: list((at) => `${at % 170},${(at * 7919) % 80}`) } },
  GEOSHAPE: {
    options: ["FLAT"],
    values: { "one point": (n, from) => `POINT(${from}${" ".repeat(8 * n)}1)` },
  },
  VECTOR: {
    options: [`FLAT ${vectorOptions}`, `HNSW ${vectorOptions}`],
    values: { vectors: list((at) => [at, at % 7]) },
  },
} satisfies Record<Field["type"], object>;

const indexOptions = [
  "LANGUAGE chinese",
  "LANGUAGE german",
  "LANGUAGE_FIELD language",
  "FILTER exists(split(lower(to_str(@f))))",
];

/** By title, what is wrong. Of the probes with more than a plain field, one in `share` runs. */
export function documentFaults(n, share) {
  const faults = {};
  for (const probe of probes()) {
    if (!probe.isCore && Bun.hash.crc32(probe.title) % share !== 0) continue;
    const fault = faultOf(measure(probe, n), measure(probe, 10 * n), probe);
    if (fault !== null) faults[probe.title] = fault;
  }
  return faults;
}

function* probes() {
  for (const [type, { options, values }] of Object.entries(types))
    for (const [at, [name, make]] of Object.entries(values).entries()) {
      const isJson = Array.isArray(make(1, 0));
      const plain = `${type} ${options[0]}`.trim();
      const fields = [
        ...options.map((each) => `${type} ${each}`),
        ...fieldFlags[type].map((flag) => `${plain} ${flag}`),
      ];
      const paths = type === "VECTOR" ? ["$.f[*]"] : ["$.f", "$.f[*]", "$..f[?(@!=0)]"];
      const definitions = isJson
        ? [
            ...fields.map((field) => `${paths[0]} AS f ${field}`),
            ...paths.slice(1).map((path) => `${path} AS f ${plain}`),
          ].map((field) => `ON JSON SCHEMA ${field}`)
        : [
            ...fields.map((field) => `SCHEMA f ${field}`),
            ...indexOptions.map((each) => `${each} SCHEMA f ${plain}`),
          ];
      for (const definition of definitions)
        yield {
          title: `${definition.trim()} (${name})`,
          isCore:
            (at === 0 && definition === definitions[0]) ||
            (/Chinese/.test(name) && /chinese/.test(definition)),
          kind: kindOf(definition, name),
          schema: schemaOf(JSON.stringify([definition.trim().split(" ")])),
          make,
        };
    }
}

/** Text without spaces, a sort key, a filter and a JSONPath are each read without a pause. The tags of a hash are not read in advance. */
function kindOf(definition, valueName) {
  if (/SORTABLE|FILTER|\.\./.test(definition) || /^(one|Chinese) /.test(valueName)) return "atOnce";
  if (definition.includes("[*]")) return "path";
  return valueName.endsWith("tags") ? "tags" : "usual";
}

function faultOf(small, large, probe) {
  for (const [change, { steps, sliceMax }] of Object.entries(large.changes)) {
    if (steps > sliceSteps + growthMax * small.changes[change].steps)
      return `${change}: ${small.changes[change].steps} to ${steps} steps`;
    const kind = change === "deleted" && probe.kind !== "atOnce" ? "deletion" : probe.kind;
    const grownMax = sliceStepsPerByte[kind] * (large.bytes - small.bytes);
    if (sliceMax - small.changes[change].sliceMax > grownMax)
      return `${change}: ${small.changes[change].sliceMax} to ${sliceMax} steps without a pause, for ${large.bytes} bytes`;
  }
  return null;
}

function measure({ make, schema, title }, n) {
  const node = new NodeState();
  const contents = new IndexContents(schema);
  const first = write(make(n, 0));
  const writes = {
    added: first,
    "written again": first,
    replaced: write(make(n, n)),
    deleted: ["DEL", "key"],
  };
  const changes = {};
  for (const [change, args] of Object.entries(writes)) {
    node.ask(args);
    changes[change] = indexed(contents, node.keyspace.db(0).peekStored("key", true));
    if (contents.keys.size !== Number(change !== "deleted"))
      throw new Error(`${title} was not ${change}: ${contents.failures.message}`);
  }
  if (process.env["TABLE"] !== undefined) console.error(title, first[3].length, JSON.stringify(changes));
  return { bytes: first[3].length, changes };
}

function write(value) {
  if (typeof value === "string") return ["HSET", "key", "f", value, "language", "french"];
  return ["JSON.SET", "key", "$", JSON.stringify({ f: value })];
}

function indexed(contents, entry) {
  const source = new DocumentSource("key", entry, contents.schema.keyType);
  const work = contents.update(source);
  const cost = { steps: 0, sliceMax: 0 };
  for (let isDone = false; !isDone;) {
    source.slices.beginSlice(stoppedClock, Infinity, sliceSteps);
    counts.steps = 0;
    isDone = work.next().done;
    cost.steps += Math.round(counts.steps);
    cost.sliceMax = Math.max(cost.sliceMax, Math.round(counts.steps));
    source.slices.endSlice();
  }
  return cost;
}
