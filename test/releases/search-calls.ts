// Random indexes, documents and queries, with what feature level 14 has and a little more. Some calls are malformed.

import { pick, some } from "../search/random-writes.ts";

const split = (text) => text.split(" ");
const words = split(
  "run runs running cat cats car a the x y xy x\\-y b c 42 4.5 -1 o'neil Blue caf\xc3\xa9 w",
);
const tags = ["red", "Red", "dark red", "a", "a-b", "xy", "x y", "7", "true", "o'neil"];
/** By trait. */
const moreWords = { "short words": split("fly flying ads ad"), escapes: split("x\\y x\\y* $5 \\$5 5 w'$w'") };
const moreTags = { escapes: ["a\\-b", "x\\y", '"x\\y"', "$p"] };
const vector = (...numbers) => Buffer.from(Float32Array.from(numbers).buffer).toString("latin1");
const oneIn = (random, count) => random.below(count) === 0;

const fields = {
  t: ["TEXT", "TEXT WEIGHT 2.5 SORTABLE", "TEXT INDEXEMPTY INDEXMISSING", "TEXT WITHSUFFIXTRIE"],
  u: ["TEXT", "TEXT SORTABLE UNF", "TEXT SORTABLE NOINDEX"],
  g: ["TAG", "TAG SORTABLE", "TAG CASESENSITIVE", "TAG INDEXEMPTY INDEXMISSING", "TAG SEPARATOR -"],
  n: ["NUMERIC", "NUMERIC SORTABLE", "NUMERIC INDEXMISSING"],
  p: ["GEO"],
  v: ["FLAT", "HNSW"].map((kind) => `VECTOR ${kind} 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2`),
  id: ["NUMERIC SORTABLE"],
};

/** What only some episodes have, because it changes most of their results. */
const traits = ["short words", "several arrays", "score field", "escapes", "NOSTEM"];

export function searchEpisode(random) {
  const trait = oneIn(random, 2) ? pick(random, traits) : null;
  const isJson = trait === "several arrays" || (trait !== "score field" && oneIn(random, 2));
  const picker = (usual, more) => () => pick(random, trait in more && oneIn(random, 2) ? more[trait] : usual);
  const context = { random, isJson, trait, word: picker(words, moreWords), tag: picker(tags, moreTags) };
  const calls = [
    definition(context),
    // It ends the build, so documents are indexed in the order of their writes.
    ["FT.SEARCH", "i", "*"],
    ...Array.from({ length: 12 }, (_, id) => write(context, id)),
    ...Array.from({ length: 60 }, () => read(context)),
    ["FT.INFO", "i"],
    ["FT.TAGVALS", "i", "g"],
    ...Array.from({ length: 6 }, () => administration(context)),
  ];
  return { title: `search${trait === null ? "" : ` with ${trait}`}`, calls };
}

function definition({ random, isJson, trait }) {
  const options = pick(random, [
    "",
    "",
    "STOPWORDS 0",
    "STOPWORDS 2 cat x",
    "SCORE 0.5",
    "LANGUAGE english NOHL",
    "MAXTEXTFIELDS",
  ]);
  const path = (name) => (trait === "several arrays" && /[tgn]/.test(name) ? `$..${name}` : `$.${name}`);
  const schema = Object.entries(fields).map(
    ([name, kinds]) =>
      `${isJson ? `${path(name)} AS ` : ""}${name} ${name === "u" && trait === "NOSTEM" ? "TEXT NOSTEM" : pick(random, kinds)}`,
  );
  const text = `FT.CREATE i ON ${isJson ? "JSON" : "HASH"} ${options} ${trait === "score field" ? "SCORE_FIELD s" : ""} SCHEMA ${schema.join(" ")}`;
  return text.split(/ +/);
}

function administration(context) {
  const { random } = context;
  if (oneIn(random, 2)) {
    const args = definition(context).with(1, "other");
    const added = split(
      "SORTABLE UNF NOINDEX INDEXMISSING NOSTEM WEIGHT SCORE SCHEMA AS 0 -1 2 1e400 0.5x $c $[ COSINE",
    );
    return args.toSpliced(2 + random.below(args.length - 2), random.below(2), pick(random, added));
  }
  const forms = [
    ..."ALIASADD a i|ALIASUPDATE a i|ALIASDEL a|_LIST|DROPINDEX other|DROPINDEX i DD|TAGVALS a g|TAGVALS i t|SEARCH a * LIMIT 0 0".split(
      "|",
    ),
    ..."ALTER i SCHEMA ADD $.z AS z TAG|ALTER i SCHEMA ADD t TEXT|AGGREGATE i * LOAD 1 @id WITHCURSOR COUNT 5|CURSOR DEL i 1".split(
      "|",
    ),
  ];
  return split(`FT.${pick(random, forms)}`);
}

function write({ random, isJson, trait, tag, word }, id) {
  const text = () => (oneIn(random, 12) ? "" : some(random, 5, word).join(pick(random, [" ", " ", ", "])));
  const one = {
    t: text,
    u: text,
    g: () => (isJson ? pick(random, [tag(), tag(), tag(), ""]) : some(random, 2, tag).join(" , ")),
    n: () =>
      oneIn(random, 30)
        ? "many"
        : isJson
          ? random.below(5) / 2
          : pick(random, ["1", "2", "0.5", "1e1", "2.50", "+1", "inf"]),
    p: () => `${random.below(3)}${pick(random, [",", ",", " ", ", "])}50`,
  };
  const several = (name) =>
    some(random, 3, () =>
      name === "g" && trait === "several arrays" && oneIn(random, 4) ? true : one[name](),
    );
  const present = Object.keys(one).filter(() => !oneIn(random, 6));
  const numbers = [id, random.below(4)];
  if (!isJson)
    return [
      "HSET",
      `d:${id}`,
      ...present.flatMap((name) => [name, one[name]()]),
      "v",
      vector(...numbers),
      "id",
      `${id}`,
      "s",
      "0.5",
    ];
  const values = Object.fromEntries(
    present.map((name) => [name, oneIn(random, 12) ? null : oneIn(random, 3) ? several(name) : one[name]()]),
  );
  const more =
    trait === "several arrays" ? { more: { [pick(random, ["t", "g"])]: ["red", "cat"], n: [1, null] } } : {};
  const json = JSON.stringify({ ...values, ...(oneIn(random, 2) && more), v: numbers, id });
  return ["JSON.SET", `d:${id}`, "$", json];
}

function clause(context, depth) {
  const { random, word } = context;
  const inner = () => clause(context, depth - 1);
  const bound = () => pick(random, split("0 1 (1 2 (2 -inf +inf inf 1e1 $n -$n ($n .5 --1"));
  const tag = () =>
    oneIn(random, 2)
      ? context.tag()
      : pick(random, [
          "a\\-b",
          "dark\\ red",
          '"dark red"',
          "'red'",
          '"a\\-b"',
          '""',
          "r*",
          "re*",
          "*d",
          "*e*",
          "$g",
          "w'r?d'",
        ]);
  const leaves = [
    word,
    word,
    word,
    () => `"${some(random, 2, word).join(" ")}"`,
    () =>
      pick(random, [
        "c*",
        "ca*",
        "*t",
        "*ts",
        "*a*",
        "*un*",
        "%cat%",
        "%%run%%",
        "w'c?t*'",
        "$w",
        "$w*",
        "%$w%",
        '""',
        "'cat'",
      ]),
    () => `@g:{${some(random, 2, tag).join(pick(random, ["|", " | "]))}}`,
    () => `@n:[${bound()} ${bound()}]`,
    () => `@n${pick(random, split("== != > >= < <= ==="))}${bound()}`,
    () => `@p:[${random.below(3)} 50 ${pick(random, ["80 km", "1 m", "100 MI", "$n km"])}]`,
    () => pick(random, ["*", "ismissing(@g)", "ismissing(@t)", "@none:cat", "@n:cat", "@t:{red}"]),
    () =>
      `@v:[VECTOR_RANGE ${pick(random, ["9", "$n"])} $v]${pick(random, ["", "=>{$YIELD_DISTANCE_AS: d}", "=>{$yield_distance_as: n}", "=>{$epsilon: 1; $epsilon: 2}"])}`,
  ];
  const branches = [
    () => `${inner()} ${inner()}`,
    () => `${inner()} | ${inner()}`,
    () => `(${inner()})`,
    () => `${pick(random, ["-", "-", "~"])}${inner()}`,
    () => `@${pick(random, ["t", "u", "t|u"])}:${pick(random, [inner(), `(${inner()})`])}`,
    () => `(${inner()})=>{$weight: ${pick(random, ["2", "0", "2; $weight: 3"])}}`,
  ];
  return pick(random, depth > 0 && !oneIn(random, 3) ? branches : leaves)();
}

function query(context) {
  const { random } = context;
  const text = clause(context, random.below(3));
  if (oneIn(random, 12)) {
    const at = random.below(text.length + 1);
    return text.slice(0, at) + pick(random, [..."\\'\"$-(*,.=!", ""]) + text.slice(at + random.below(2));
  }
  if (!oneIn(random, 7)) return text;
  const attributes = [
    "",
    "",
    "AS d",
    "AS n",
    "AS d AS e",
    "EF_RUNTIME 20",
    "EF_RUNTIME 20 EF_RUNTIME 30",
    "HYBRID_POLICY ADHOC_BF",
    "BATCH_SIZE 5",
  ];
  const trailing = pick(random, ["", "", "", "=>{$yield_distance_as: e}", "=>{$ef_runtime: 5}"]);
  return `(${pick(random, ["*", text])})=>[KNN ${pick(random, ["3", "0", "$n"])} @v $v ${pick(random, attributes)}]${trailing}`;
}

const searchOptions = [
  ..."NOCONTENT|NOCONTENT|VERBATIM|WITHSCORES|WITHCOUNT|TIMEOUT 0|LANGUAGE english|SCORER BM25STD|SCORER TFIDF WITHSCORES|RETURN 0".split(
    "|",
  ),
  ..."RETURN 2 t n|RETURN 3 g AS x|RETURN 2 n d|RETURN 1 $.g|RETURN 1 s|RETURN 3 t AS AS|RETURN 1 __key".split(
    "|",
  ),
  ..."SORTBY n|SORTBY t DESC|SORTBY g ASC|SORTBY @id DESC|SORTBY u WITHSORTKEYS|SORTBY n DESC WITHSORTKEYS".split(
    "|",
  ),
  ..."INKEYS 2 d:1 d:2|INFIELDS 1 t|INFIELDS 1 u|INFIELDS 1 none|FILTER n 0 (2|FILTER none 0 1|GEOFILTER p 1 50 80 km".split(
    "|",
  ),
];
const steps = [
  ..."LOAD 2 @t n|LOAD *|LOAD 3 @g AS x|LOAD 1 $.n|LOAD 1 @__key|SORTBY 2 @id DESC|SORTBY 2 @n ASC MAX 3|LIMIT 1 3|LIMIT 0 0".split(
    "|",
  ),
  ..."APPLY @id*2 AS x|APPLY upper(@t) AS x|APPLY split(@g) AS x|APPLY exists(@n) AS x|FILTER @id>$n|FILTER @g=='red'".split(
    "|",
  ),
  ..."GROUPBY 1 @g REDUCE COUNT 0 AS c|GROUPBY 0 REDUCE SUM 1 @n|GROUPBY 1 @n REDUCE TOLIST 1 @id AS x".split(
    "|",
  ),
  ..."GROUPBY 1 @t REDUCE MAX 1 id|GROUPBY 0 REDUCE FIRST_VALUE 4 @t BY @id DESC|SORTBY 1 @id MAX 0|VERBATIM|SCORER TFIDF|SCORER other".split(
    "|",
  ),
];

function read(context) {
  const { random, tag, word } = context;
  const parameters = [
    "w",
    word(),
    "g",
    tag(),
    "n",
    pick(random, ["1", "2", "2", "1e999"]),
    "v",
    vector(0.1, 1),
  ];
  const end = ["PARAMS", "8", ...parameters, "DIALECT", pick(random, ["1", "2", "2", "3"])];
  const options = (list, countMax) =>
    some(random, countMax + 1, () => pick(random, list))
      .slice(1)
      .flatMap(split);
  if (oneIn(random, 4))
    return ["FT.AGGREGATE", "i", oneIn(random, 2) ? "*" : query(context), ...options(steps, 3), ...end];
  // All rows, so that their order decides nothing else.
  return ["FT.SEARCH", "i", query(context), ...options(searchOptions, 2), "LIMIT", "0", "99", ...end];
}
