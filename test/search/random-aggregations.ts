// Random documents and pipelines, and what each pipeline gives by a plain computation that shares no code with the server.

import { pick, some } from "./random-writes.ts";

const colours = ["red", "Red", "green", "blue", "grey"];
const fields = [
  ["id", "TAG"],
  ["colour", "TAG"],
  ["tags", "TAG"],
  ["n", "NUMERIC"],
  ["m", "NUMERIC", "SORTABLE"],
  ["note", "TEXT"],
];

/** The indexes `hash` and `json` have the same documents. */
export const definitions = [
  ["FT.CREATE", "hash", "PREFIX", "1", "hash:", "SCHEMA", ...fields.flat()],
  ["FT.CREATE", "json", "ON", "JSON", "PREFIX", "1", "json:", "SCHEMA"].concat(
    fields.flatMap((field) => [`$.${field[0]}`, "AS"].concat(field)),
  ),
];

/** In the order of their keys. `m` is missing in some. */
export function randomDocuments(random, count) {
  return Array.from({ length: count }, (_, at) => ({
    id: `d${String(at).padStart(5, "0")}`,
    colour: pick(random, colours),
    tags: some(random, 3, () => pick(random, colours)).join(", "),
    n: (random.below(81) - 40) / 4,
    ...(random.below(4) > 0 && { m: random.below(6) }),
    note: some(random, 4, () => pick(random, ["cat", "dog", "fish"])).join(" "),
  }));
}

export function writesOf(document) {
  return [
    ["HSET", `hash:${document.id}`, ...Object.entries(document).flat().map(String)],
    ["JSON.SET", `json:${document.id}`, "$", JSON.stringify(document)],
  ];
}

const queries = [
  ["*", () => true],
  ["@n:[0 +inf]", ({ n }) => n >= 0],
  ["@colour:{red|blue} -dog", ({ colour, note }) => /red|blue/i.test(colour) && !note.includes("dog")],
];

/** The command, and its expected `total` and `rows`. */
export function randomAggregation(random, documents) {
  const [query, matches] = pick(random, queries);
  const args = ["FT.AGGREGATE", pick(random, ["hash", "json"]), query, "DIALECT", "2"];
  args.push("LOAD", "7", "@id", "colour", "@tags", "@n", "@m", "AS", "m");
  const rows = documents.filter(matches).map((document) => {
    const { note: _, ...row } = document;
    return row;
  });
  const types = { id: "text", colour: "text", tags: "text", n: "number", m: "optional" };
  const state = { args, rows, total: rows.length, types, nameCount: 0 };
  for (let left = random.below(6); left > 0; left--)
    pick(random, [apply, apply, filter, group, group, sort])(random, state);
  return state;
}

const namesOf = ({ types }, ...wanted) => Object.keys(types).filter((name) => wanted.includes(types[name]));

/** Its text and its function. Values are multiples of a small power of two, so sums are exact in any order. */
function numberExpression(random, state, depth = 2) {
  const inner = () => numberExpression(random, state, depth - 1);
  const [number, text, optional] = ["number", "text", "optional"].map((type) =>
    pick(random, [...namesOf(state, type), undefined]),
  );
  const constant = random.below(9) - 2;
  const leaves = [
    [String(constant), () => constant],
    ...(number ? [0, 1].map(() => [`@${number}`, (row) => row[number]]) : []),
    ...(text ? [[`strlen(@${text})`, (row) => row[text].length]] : []),
    ...(text ? [[`contains(lower(@${text}), 're')`, (row) => row[text].split(/re/i).length - 1]] : []),
    ...(optional ? [[`case(exists(@${optional}), @${optional}, -1)`, (row) => row[optional] ?? -1]] : []),
  ];
  if (depth === 0) return pick(random, leaves);
  const [[a, f], [b, g], [c, h]] = [inner(), inner(), inner()];
  return pick(random, [
    [`(${a} + ${b} * ${c} % 7)`, (row) => f(row) + ((g(row) * h(row)) % 7)],
    [`(${a}-${b}-${c})`, (row) => f(row) - g(row) - h(row)],
    [`floor(abs(${a}) / 2)`, (row) => Math.floor(Math.abs(f(row)) / 2)],
    [
      `(${a} < ${b} || ${b} >= ${c} && !${a} == ${c})`,
      (row) => +(f(row) < g(row) || (g(row) >= h(row) && f(row) !== h(row))),
    ],
    pick(random, leaves),
  ]);
}

function apply(random, state) {
  const text = pick(random, [...namesOf(state, "text"), undefined, undefined]);
  const options = text
    ? [
        [`upper(substr(@${text}, 1, 3))`, (row) => row[text].slice(1, 4).toUpperCase(), "text"],
        [`format("<%s>", @${text})`, (row) => `<${row[text]}>`, "text"],
        [
          `split(@${text})`,
          (row) =>
            row[text]
              .split(",")
              .map((part) => part.trim())
              .filter(Boolean),
          "list",
        ],
      ]
    : [[...numberExpression(random, state), "number"]];
  const [expression, compute, type] = pick(random, options);
  const name = random.below(5) === 0 ? pick(random, Object.keys(state.types)) : `p${state.nameCount++}`;
  state.args.push("APPLY", expression, "AS", name);
  for (const row of state.rows) row[name] = compute(row);
  state.types[name] = type;
}

function filter(random, state) {
  const [expression, compute] = numberExpression(random, state);
  state.args.push("FILTER", expression);
  state.rows = state.rows.filter((row) => compute(row) !== 0);
  state.total = state.rows.length;
}

/** Missing values come last in both directions. */
function compare(one, other, sign = 1) {
  if (one == null || other == null) return (one == null) - (other == null);
  return one === other ? 0 : one < other ? -sign : sign;
}

function sort(random, state) {
  const names = namesOf(state, "number", "text", "optional");
  if (names.length === 0) return;
  const keys = some(random, 2, () => [pick(random, names), pick(random, [1, -1])]);
  const words = keys.flatMap(([name, sign]) => [`@${name}`, sign === 1 ? "ASC" : "DESC"]);
  const hasLimit = random.below(2) === 0;
  const [offset, count] = [hasLimit ? random.below(4) : 0, 1 + random.below(40)];
  state.args.push(
    "SORTBY",
    String(words.length),
    ...words,
    ...(hasLimit ? ["LIMIT", String(offset)] : ["MAX"]),
    String(count),
  );
  state.rows.sort((a, b) =>
    keys.reduce((order, [name, sign]) => order || compare(a[name], b[name], sign), 0),
  );
  state.rows = state.rows.slice(offset, offset + count);
}

const sum = (values) => values.reduce((total, value) => total + value, 0);

function deviation(values) {
  const mean = sum(values) / values.length;
  return values.length < 2
    ? 0
    : Math.sqrt(sum(values.map((value) => (value - mean) ** 2)) / (values.length - 1));
}

const quantile = (values) =>
  values.sort((a, b) => a - b).find((_, at) => 4 * (at + 1) >= 3 * values.length) ?? NaN;

/** Its words, its function of a group's rows, and the type of its result. Later steps do not use what is `rounded`. */
function randomReducer(random, state) {
  const name = pick(random, [
    ...namesOf(state, "number", "optional"),
    ...namesOf(state, "number"),
    undefined,
  ]);
  if (name === undefined) return [["COUNT"], (rows) => rows.length, "number"];
  const shown = pick(random, namesOf(state, "number", "text", "optional"));
  const of =
    (compute, from = name) =>
    (rows) =>
      compute(rows.map((row) => row[from]).filter((value) => value != null));
  const type = state.types[name] === "number" ? "number" : "rounded";
  const first = (rows) => rows.toSorted((a, b) => compare(a[name], b[name], -1))[0][shown] ?? null;
  return pick(random, [
    [["SUM", `@${name}`], of((values) => (values.length === 0 ? NaN : sum(values))), type],
    [["MIN", `@${name}`], of((values) => Math.min(...values)), type],
    [["MAX", `@${name}`], of((values) => Math.max(...values)), type],
    [["AVG", `@${name}`], of((values) => sum(values) / values.length), "rounded"],
    [["STDDEV", `@${name}`], of(deviation), "rounded"],
    [["QUANTILE", `@${name}`, "0.75"], of(quantile), type],
    [["COUNT_DISTINCT", `@${shown}`], of((values) => new Set(values).size, shown), "number"],
    [["COUNT_DISTINCTISH", `@${shown}`], of((values) => new Set(values).size, shown), "number"],
    [
      ["TOLIST", `@${shown}`],
      of((values) => [...new Set(values)].sort((a, b) => compare(a, b)), shown),
      "list",
    ],
    [["FIRST_VALUE", `@${shown}`], (rows) => rows[0][shown] ?? null, state.types[shown]],
    [["FIRST_VALUE", `@${shown}`, "BY", `@${name}`, "DESC"], first, state.types[shown]],
  ]);
}

const valuesOf = (cell) => ([cell ?? null].flat().length === 0 ? [null] : [cell ?? null].flat());

function group(random, state) {
  const candidates = namesOf(state, "number", "text", "optional", "list");
  const names = [...new Set(some(random, 3, () => pick(random, candidates)).slice(1))].filter(Boolean);
  const reducers = some(random, 3, () => [`p${state.nameCount++}`, ...randomReducer(random, state)]);
  state.args.push("GROUPBY", String(names.length), ...names.map((name) => `@${name}`));
  for (const [name, [reducer, ...args]] of reducers)
    state.args.push("REDUCE", reducer, String(args.length), ...args, "AS", name);
  const keysOf = (row) =>
    names.reduce(
      (all, name) => all.flatMap((keys) => valuesOf(row[name]).map((key) => keys.concat(key))),
      [[]],
    );
  const members = state.rows.flatMap((row) => keysOf(row).map((keys) => ({ keys, row })));
  state.rows = [...Map.groupBy(members, ({ keys }) => JSON.stringify(keys)).values()]
    .sort(([a], [b]) => a.keys.reduce((order, key, at) => order || compare(key, b.keys[at]), 0))
    .map((each) =>
      Object.fromEntries([
        ...names.map((name, at) => [name, each[0].keys[at]]),
        ...reducers.map(([name, , compute]) => [name, compute(each.map(({ row }) => row))]),
      ]),
    );
  state.total = state.rows.length;
  state.types = Object.fromEntries([
    ...names.map((name) => [name, state.types[name] === "list" ? "rounded" : state.types[name]]),
    ...reducers.map(([name, , , type]) => [name, type]),
  ]);
}

/** A reply in RESP2 in the form of `expected`. A number counts as the expected one if it has its first 11 digits: replies have 12. */
export function asExpected([total, ...rows], expected) {
  const convert = (value, wanted) => {
    if (Array.isArray(value)) return value.map((element, at) => convert(element, wanted?.[at]));
    if (typeof wanted !== "number") return value;
    const number = { inf: Infinity, "-inf": -Infinity, nan: NaN }[value] ?? Number(value);
    return Math.abs(number - wanted) <= 1e-11 * Math.abs(wanted) ? wanted : number;
  };
  const objectOf = (row, at) =>
    Object.fromEntries(
      row.flatMap((name, i) => (i % 2 === 0 ? [[name, convert(row[i + 1], expected.rows[at]?.[name])]] : [])),
    );
  return { args: expected.args, total, rows: rows.map(objectOf) };
}
