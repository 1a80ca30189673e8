// Random queries, each with a predicate that decides it for one document, and the comparison of FT.SEARCH with a scan of all keys.
// Nothing here uses the code of src/search.

import { expect } from "bun:test";
import { pick, some, stopWords, tags, wordFamilies, words } from "./random-writes.ts";

/** The documents of an index by ordinary commands: each field as a list of values. */
export function scanDocuments(ask, index) {
  const keys = ask(["KEYS", "[ab]:*"]).filter(
    (key) => ask(["TYPE", key]) === (index === "hash" ? "hash" : "ReJSON-RL"),
  );
  const documents = keys.map((key) => (index === "hash" ? hashFields(ask, key) : jsonFields(ask, key)));
  return documents.filter(({ n, place }) => ![...n, ...place].includes("invalid"));
}

function hashFields(ask, key) {
  const flat = ask(["HGETALL", key]);
  const hash = new Map(flat.flatMap((name, at) => (at % 2 === 0 ? [[name, flat[at + 1]]] : [])));
  const one = (name) => (hash.has(name) ? [hash.get(name)] : []);
  const split = (name) => one(name).flatMap((text) => text.split(",").map((tag) => tag.trim()));
  const n = one("n").map((text) => (text === "invalid" ? text : Number(text)));
  return {
    key,
    title: one("title"),
    body: one("body"),
    tag: split("tag"),
    code: split("code"),
    n,
    place: one("place"),
    hasTag: hash.has("tag"),
  };
}

function jsonFields(ask, key) {
  const json = JSON.parse(ask(["JSON.GET", key]));
  const lists = ["title", "body", "tag", "code", "n", "place"].map((name) => [
    name,
    [json[name] ?? []].flat(),
  ]);
  return { key, ...Object.fromEntries(lists), hasTag: "tag" in json };
}

const wordsOf = (text) =>
  (text.toLowerCase().match(/\w+/g) ?? []).filter((word) => !stopWords.includes(word));

function editDistance(one, other) {
  if (one === "" || other === "") return one.length + other.length;
  const [rest, otherRest] = [one.slice(1), other.slice(1)];
  if (one[0] === other[0]) return editDistance(rest, otherRest);
  return 1 + Math.min(editDistance(rest, other), editDistance(one, otherRest), editDistance(rest, otherRest));
}

/** By the spherical law of cosines. */
function kilometresBetween(one, other) {
  const [[east, north], [otherEast, otherNorth]] = [one, other].map((place) =>
    place.map((degrees) => (degrees * Math.PI) / 180),
  );
  const cosine =
    Math.sin(north) * Math.sin(otherNorth) +
    Math.cos(north) * Math.cos(otherNorth) * Math.cos(east - otherEast);
  return 6372.797560856 * Math.acos(Math.min(1, cosine));
}

function textClause(random) {
  const word = pick(random, words);
  const next = pick(random, words);
  const family = wordFamilies.find((each) => each.includes(word));
  const [text, fits] = pick(random, [
    [
      word.toUpperCase(),
      // As in Redis, a query that names no field finds the stem itself in a NOSTEM field too.
      (list, field) =>
        list.some((each) =>
          field === "title" ? family.includes(each) : each === word || (prefix === "" && each === family[0]),
        ),
    ],
    [`${word.slice(0, 2)}*`, (list) => list.some((each) => each.startsWith(word.slice(0, 2)))],
    [`*${word.slice(-2)}`, (list) => list.some((each) => each.endsWith(word.slice(-2)))],
    [`*${word[1]}*`, (list) => list.some((each) => each.includes(word[1]))],
    [`%${word}%`, (list) => list.some((each) => editDistance(each, word) <= 1)],
    [`%%${word}%%`, (list) => list.some((each) => editDistance(each, word) <= 2)],
    [`"${word} the ${next}"`, (list) => list.some((each, at) => each === word && list[at + 1] === next)],
  ]);
  const [prefix, ...fields] = pick(random, [
    ["", "title", "body"],
    ["@title:", "title"],
    ["@body:", "body"],
    ["@body|title:", "title", "body"],
  ]);
  return {
    text: prefix + text,
    test: (document) => fields.some((field) => document[field].some((value) => fits(wordsOf(value), field))),
  };
}

function tagClause(random, dialect) {
  const field = pick(random, ["tag", "code"]);
  const folded = (tag) => (field === "tag" ? tag.toLowerCase() : tag);
  const choices = some(random, 3, () => {
    const tag = pick(random, tags);
    if (random.below(4) === 0) return [`${tag[0]}*`, (each) => folded(each).startsWith(folded(tag[0]))];
    if (dialect === 2 && field === "tag" && random.below(5) === 0) return ['""', (each) => each === ""];
    return [tag.replace(/[- ]/, "\\$&"), (each) => folded(each) === folded(tag)];
  });
  return {
    text: `@${field}:{${choices.map(([text]) => text).join(" | ")}}`,
    test: (document) => document[field].some((tag) => choices.some(([, fits]) => fits(tag))),
  };
}

function numberClause(random) {
  const min = random.below(8) === 0 ? -Infinity : random.below(24) - 12;
  const max = random.below(8) === 0 ? Infinity : random.below(24) - 8;
  const [low, high] = [pick(random, ["", "("]), pick(random, ["", "("])];
  return {
    text: `@n:[${low}${min} ${high}${max}]`.replaceAll("Infinity", "inf"),
    test: ({ n }) =>
      n.some(
        (value) => (low === "" ? value >= min : value > min) && (high === "" ? value <= max : value < max),
      ),
  };
}

function placeClause(random) {
  const centre = [random.below(9) - 4, 48 + random.below(5)];
  const radius = 1 + random.below(400);
  return {
    text: `@place:[${centre.join(" ")} ${radius} km]`,
    test: ({ place }) =>
      place.some((text) => kilometresBetween(text.split(",").map(Number), centre) <= radius),
  };
}

function randomQuery(random, dialect, depth) {
  const kind = depth === 0 ? "clause" : pick(random, ["clause", "and", "or", "not", "optional"]);
  if (kind === "clause") {
    if (dialect === 2 && random.below(12) === 0)
      return { text: "ismissing(@tag)", test: ({ hasTag }) => !hasTag };
    return pick(random, [textClause, textClause, tagClause, numberClause, placeClause])(random, dialect);
  }
  const parts = some(random, 3, () => randomQuery(random, dialect, depth - 1));
  const texts = parts.map(({ text }) => `(${text})`);
  if (kind === "not") return { text: `-${texts[0]}`, test: (document) => !parts[0].test(document) };
  if (kind === "optional") return { text: `~${texts[0]}`, test: () => true };
  const test = (document) => parts[kind === "and" ? "every" : "some"]((part) => part.test(document));
  return { text: texts.join(kind === "and" ? " " : " | "), test };
}

const compared = (one, other) => (one < other ? -1 : Number(one > other));

/** Runs a random query on each of `askers`, and expects the total and the page that the scan gives. Returns the total. */
export function expectSameAsScan(random, askers, index, documents) {
  const dialect = 1 + random.below(2);
  const { text, test } =
    random.below(12) === 0 ? { text: "*", test: () => true } : randomQuery(random, dialect, 2);
  const [field, direction] = [pick(random, ["n", "title", "body"]), pick(random, ["ASC", "DESC"])];
  const sortKeyOf = (document) =>
    field === "title" && index === "hash" ? document.title[0]?.toLowerCase() : document[field][0];
  const order = (one, other) => {
    const [key, otherKey] = [sortKeyOf(one), sortKeyOf(other)];
    const byPresence = Number(key === undefined) - Number(otherKey === undefined);
    return (
      byPresence || (compared(key, otherKey) || compared(one.key, other.key)) * (direction === "ASC" ? 1 : -1)
    );
  };
  const keys = documents
    .filter(test)
    .sort(order)
    .map(({ key }) => key);
  const [offset, count] = random.below(2) === 0 ? [0, 10_000] : [random.below(4), random.below(5)];
  const args = [
    "FT.SEARCH",
    index,
    text,
    "NOCONTENT",
    "DIALECT",
    String(dialect),
    "LIMIT",
    String(offset),
    String(count),
  ];
  const scored = askers.map((ask) => ask([...args, "WITHSCORES"]));
  for (const [at, ask] of askers.entries()) {
    const wanted = [keys.length, ...keys.slice(offset, offset + count)];
    expect([args, ask([...args, "SORTBY", field, direction])]).toEqual([args, wanted]);
    expect([args, scored[at]]).toEqual([args, scored[0]]);
  }
  return keys.length;
}
