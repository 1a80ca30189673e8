// Two indexes with the same fields, one on hashes and one on JSON, and random commands that change their keys in every way.

/** Words with the same stem are in one row. */
export const wordFamilies = [
  ["run", "runs", "running"],
  ["cat", "cats"],
  ["car"],
  ["card"],
  ["blue"],
  ["glue"],
  ["x_1"],
  ["42"],
];
export const stopWords = ["the", "of"];
export const words = wordFamilies.flat();
export const tags = ["red", "Red", "dark red", "green", "grey", "a-b", "7"];

const fields = [
  ["title", "TEXT", "WEIGHT", "2", "SORTABLE"],
  ["body", "TEXT", "NOSTEM"],
  ["tag", "TAG", "INDEXEMPTY", "INDEXMISSING"],
  ["code", "TAG", "CASESENSITIVE"],
  ["n", "NUMERIC"],
  ["place", "GEO"],
];

export const definitions = {
  hash: ["FT.CREATE", "hash", "PREFIX", "2", "a:", "b:", "SCHEMA", ...fields.flat()],
  json: [
    "FT.CREATE",
    "json",
    "ON",
    "JSON",
    "PREFIX",
    "2",
    "a:",
    "b:",
    "SCHEMA",
    ...fields.flatMap((field) => [`$.${field[0]}`, "AS", ...field]),
  ],
};

export const pick = (random, list) => list[random.below(list.length)];
export const some = (random, countMax, make) => Array.from({ length: 1 + random.below(countMax) }, make);

function randomText(random) {
  const word = () => pick(random, random.below(6) === 0 ? stopWords : words);
  const spelled = () => (random.below(5) === 0 ? word().toUpperCase() : word());
  return some(random, 12, () => spelled() + pick(random, [" ", " ", ", ", "-", ".\n"])).join("");
}

/** One value of a field; now and then an invalid one. */
function randomValue(random, field) {
  if (field === "title" || field === "body") return randomText(random);
  if (field === "tag" || field === "code") return pick(random, [...tags, ""]);
  if (random.below(25) === 0) return "invalid";
  return field === "n" ? (random.below(41) - 20) / 2 : `${random.below(9) - 4},${48 + random.below(9) / 2}`;
}

function hashValue(random, field) {
  const count = field === "tag" || field === "code" ? 3 : 1;
  return some(random, count, () => randomValue(random, field)).join(" , ");
}

function jsonValue(random, field) {
  if (random.below(12) === 0) return null;
  return random.below(3) === 0
    ? some(random, 3, () => randomValue(random, field))
    : randomValue(random, field);
}

/** A command on some of `keyCount` keys for each of three prefixes, of which `c:` is not indexed. */
export function randomWrite(random, keyCount) {
  const key = () => `${pick(random, ["a", "a", "b", "c"])}:${random.below(keyCount)}`;
  const names = fields.map(([name]) => name).filter(() => random.below(4) > 0);
  const field = pick(random, fields)[0];
  const lifeMs = String(1 + random.below(300));
  const document = () =>
    JSON.stringify(Object.fromEntries(names.map((name) => [name, jsonValue(random, name)])));
  const whole = [
    () => ["HSET", key(), "other", "x", ...names.flatMap((name) => [name, hashValue(random, name)])],
    () => ["JSON.SET", key(), "$", document()],
  ];
  const parts = [
    () => ["HSET", key(), field, hashValue(random, field)],
    () => ["HDEL", key(), field],
    () => ["HINCRBYFLOAT", key(), "n", "1"],
    () => ["HPEXPIRE", key(), lifeMs, "FIELDS", "1", field],
    () => ["JSON.SET", key(), `$.${field}`, JSON.stringify(jsonValue(random, field))],
    () => ["JSON.MERGE", key(), "$", document()],
    () => ["JSON.DEL", key(), `$.${field}`],
    () => ["JSON.ARRAPPEND", key(), `$.${field}`, JSON.stringify(randomValue(random, field))],
    () => ["DEL", key()],
    () => ["SET", key(), "text", "PX", lifeMs],
    () => ["PEXPIRE", key(), lifeMs],
    () => ["PERSIST", key()],
    () => ["RENAME", key(), key()],
    () => ["COPY", key(), key(), "REPLACE"],
    () => ["COPY", key(), key(), "DB", "1", "REPLACE"],
    () => ["MOVE", key(), "1"],
    () => ["EVAL", "redis.call('DEL', KEYS[1]) redis.call('HSET', KEYS[1], 'n', 3)", "1", key()],
  ];
  if (random.below(keyCount * 12) === 0)
    return pick(random, [
      ["SWAPDB", "0", "1"],
      ["SWAPDB", "1", "0"],
    ]);
  return pick(random, random.below(2) === 0 ? whole : parts)();
}
