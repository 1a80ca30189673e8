// Text search with the options that follow Redis (lenient.test.ts has the defaults): scores against their formulas, positions against a search of all
// combinations, and the options of indexes and queries.

import { expect, test } from "bun:test";
import { utf8Of } from "../../src/base/byte-strings.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { splitArguments } from "../../src/base/split-arguments.ts";
import { keyspaceChunks, snapshotLoader } from "../../src/keyspace/snapshots/snapshot.ts";
import { NodeState, redisDefaults } from "./node-state.ts";
import { pick, some } from "./random-writes.ts";

/** A node with Redis' rules after these commands, and a function that takes more in the same form. */
function after(...lines) {
  const node = new NodeState();
  node.queryDefaults = redisDefaults;
  const ask = (line) => node.ask(splitArguments(utf8Of(line)));
  for (const line of lines) expect([line, String(ask(line))]).toEqual([line, expect.stringMatching(/^[^-]/)]);
  return { ask, node, keys: (line) => ask(`FT.SEARCH ${line} NOCONTENT LIMIT 0 1000`).slice(1) };
}

function scoresOf(ask, line) {
  const rows = ask(`FT.SEARCH ${line} NOCONTENT WITHSCORES`).slice(1);
  return Object.fromEntries(rows.flatMap((key, at) => (at % 2 === 0 ? [[key, Number(rows[at + 1])]] : [])));
}

const animals = [
  "FT.CREATE i SCORE_FIELD boost PAYLOAD_FIELD bits SCHEMA title TEXT WEIGHT 3 body TEXT kind TAG",
  "HSET a title fox body 'fox meets old dog' kind wild boost 0.5 bits ab",
  "HSET b title dog body 'dog dog fox' kind tame bits ac",
  "HSET c body 'cat' kind tame",
];

// In a: fox 3 + 1 times, dog once, 3 words apart, in a length of 7. Both words are in 2 of 3 documents, whose mean length is 14 / 3.
const okapi = (frequency) =>
  (Math.log(1 + 1.5 / 2.5) * frequency * 2.2) / (frequency + 1.2 * (0.25 + (0.75 * 7) / (14 / 3)));
const older = (frequency) => frequency / (frequency + 1.2 * (0.5 + (0.5 * 14) / 3));

test("each scorer follows its formula, with the statistics of all fields together", () => {
  const { ask } = after(...animals);
  const standard = 0.5 * (okapi(4) + okapi(1));
  const wanted = {
    BM25STD: standard,
    "BM25STD.TANH": Math.tanh(standard / 4),
    "BM25STD.NORM": standard / scoresOf(ask, "i 'fox dog'").b,
    BM25: (0.5 * (older(4) + older(1))) / 3,
    TFIDF: (0.5 * 5) / 4 / 3,
    "TFIDF.DOCNORM": (0.5 * 5) / 7 / 3,
    DISMAX: 5,
    DOCSCORE: 0.5,
    "HAMMING PAYLOAD ac": 0.5,
  };
  for (const [scorer, score] of Object.entries(wanted))
    expect([scorer, scoresOf(ask, `i 'fox dog' SCORER ${scorer}`).a]).toEqual([
      scorer,
      expect.closeTo(score, 6),
    ]);
  expect(scoresOf(ask, "i fox|dog SCORER DISMAX").a).toBe(4);
  expect(ask("FT.SEARCH i cat NOCONTENT WITHSCORES EXPLAINSCORE SCORER TFIDF")[2]).toEqual([
    "2",
    [
      "Final TFIDF : words TFIDF 2.00 * document score 1.00 / norm 1 / slop 1",
      ["(TFIDF 2.00 = Weight 1.00 * TF 1 * IDF 2.00)"],
    ],
  ]);
  expect(ask("FT.SEARCH i meets WITHPAYLOADS")).toEqual([
    1,
    "a",
    "ab",
    ["title", "fox", "body", "fox meets old dog", "kind", "wild"],
  ]);
});

test("own scores order `*`, weights count for tags, and the exact word ranks above its other forms", () => {
  const boosted = after("FT.CREATE i SCORE_FIELD s SCHEMA g TAG", "HSET a s 0.1 g x", "HSET b s 0.9 g y");
  expect(boosted.keys("i *")).toEqual(["b", "a"]);
  expect(boosted.keys("i '(@g:{x})=>{$weight:10} | @g:{y}' DIALECT 2")).toEqual(["a", "b"]);
  const { keys } = after("FT.CREATE i SCHEMA t TEXT", "HSET a t runs", "HSET b t running");
  expect([keys("i running"), keys("i runs")]).toEqual([
    ["b", "a"],
    ["a", "b"],
  ]);
});

test("SLOP and INORDER match what a search of all positions finds", () => {
  const random = new SeededRandom(1);
  const words = ["p", "q", "r", "s", "x"];
  const texts = Array.from({ length: 60 }, () => some(random, 9, () => pick(random, words)));
  const { keys } = after(
    "FT.CREATE i SCHEMA t TEXT",
    ...texts.map((text, at) => `HSET k${at} t '${text.join(" ")}'`),
  );
  for (const query of [
    ["p", "q"],
    ["s", "p", "r"],
  ])
    for (const slop of [0, 1, 3])
      for (const isInOrder of [false, true]) {
        const isMatch = (text) =>
          query
            .reduce(
              (chosen, word) =>
                chosen.flatMap((each) => text.flatMap((one, at) => (one === word ? [each.concat(at)] : []))),
              [[]],
            )
            .some(
              (places) =>
                Math.max(...places) - Math.min(...places) < slop + query.length &&
                (!isInOrder || places.every((place, at) => at === 0 || place > places[at - 1])),
            );
        const wanted = texts.flatMap((text, at) => (isMatch(text) ? `k${at}` : [])).sort();
        expect(wanted.length).toBeWithin(1, texts.length);
        expect(keys(`i '${query.join(" ")}' SLOP ${slop} ${isInOrder ? "INORDER" : ""}`).sort()).toEqual(
          wanted,
        );
        expect(keys(`i '(${query.join(" ")})=>{$slop:${slop};$inorder:${isInOrder}}'`).sort()).toEqual(
          wanted,
        );
      }
});

test("HIGHLIGHT marks the words by which a document matches, and SUMMARIZE keeps their surroundings", () => {
  const filler = "one two three four five six seven eight nine ten";
  const { ask } = after(
    "FT.CREATE i SCHEMA t AS title TEXT body TEXT",
    `HSET a t 'Running ÉCLAIR' body '${filler} he runs far ${filler} zebra ${filler}' other runs`,
  );
  const valuesOf = (line) => ask(`FT.SEARCH i ${line}`)[2].filter((_, at) => at % 2 === 1);
  expect(valuesOf("'run écl* -absent' DIALECT 2 HIGHLIGHT RETURN 2 title other")).toEqual([
    utf8Of("<b>Running</b> <b>ÉCLAIR</b>"),
    "runs",
  ]);
  expect(
    valuesOf("'run (zebra absent)|run' HIGHLIGHT FIELDS 1 body TAGS [ ] SUMMARIZE LEN 4 SEPARATOR /"),
  ).toEqual([utf8Of("Running ÉCLAIR"), "ten he [runs] far one two/", "runs"]);
  expect(valuesOf("'run zebra' RETURN 1 body SUMMARIZE FRAGS 2 LEN 2")).toEqual([
    "he runs far... ten zebra one... ",
  ]);
  expect(valuesOf("éclair RETURN 1 body SUMMARIZE FRAGS 1 LEN 2")).toEqual(["one two three"]);
  expect(ask("FT.SEARCH i run HIGHLIGHT FIELDS 1 other")).toContain("No such property");
});

test("words are stemmed in the language of their document, whatever the index has held before", () => {
  const { ask, keys } = after(
    "FT.CREATE i LANGUAGE german LANGUAGE_FIELD in SCHEMA t TEXT",
    "HSET de t Häuser",
    "HSET en t Häuser in english",
    "HSET ru t книгами in Russian",
    "HSET zh t 我们在大学学习数据库，Redis很快 in chinese",
  );
  expect([keys("i Haus"), keys("i книга LANGUAGE russian"), keys("i книга")]).toEqual([["de"], ["ru"], []]);
  expect([keys("i 大学学习 LANGUAGE chinese"), keys("i redis"), keys("i 小学 LANGUAGE chinese")]).toEqual([
    ["zh"],
    ["zh"],
    [],
  ]);
  expect(ask("FT.SEARCH i 大学学习 LANGUAGE chinese HIGHLIGHT")[2][1]).toBe(
    utf8Of("我们在<b>大学学习</b>数据库，Redis很快"),
  );
  ask("HSET de in english");
  ask("HDEL en in");
  expect(keys("i Haus")).toEqual(["en"]);
});

test("PHONETIC fields match by sound, unless the query turns that off", () => {
  const { ask, keys } = after(
    "FT.CREATE i SCHEMA name TEXT PHONETIC dm:en t TEXT",
    "HSET a name Smith",
    "HSET b t Smith",
  );
  expect([keys("i smyth"), keys("i '@name:smyth=>{$phonetic:false}'")]).toEqual([["a"], []]);
  expect(ask("FT.SEARCH i '@t:smyth=>{$phonetic:true}'")).toContain("does not support phonetics");
});

test("FILTER decides which keys are documents, also for DD", () => {
  const { ask, keys } = after(
    "FT.CREATE i FILTER '@age>17 || startswith(@__key,\"vip\")' SCHEMA years AS age NUMERIC",
    ...[
      "adult years 30",
      "child years 9",
      "vip other 1",
      "ageless other 1",
      "grown years 9",
      "grown years 18",
      "was years 20",
      "was years 2",
    ].map((each) => `HSET ${each}`),
  );
  expect(keys("i *")).toEqual(["adult", "grown", "vip"]);
  ask("FT.DROPINDEX i DD");
  expect(ask("KEYS *").sort()).toEqual(["ageless", "child", "was"]);
});

test("the NO options, NOSTOPWORDS, WITHOUTCOUNT and escapes act as in Redis", () => {
  const { ask, keys } = after(
    "FT.CREATE i SCHEMA t TEXT u TEXT g TAG",
    "FT.CREATE lean NOOFFSETS NOFIELDS NOFREQS SCHEMA t TEXT u TEXT",
    "HSET a t 'red red fox' g 'ice tea'",
    "HSET b t \"it's x\" g 'a\\1'",
  );
  expect(
    ["i", "lean"].map((index) => [
      keys(`${index} '"fox red"'`),
      keys(`${index} @u:fox`),
      scoresOf(ask, `${index} red SCORER DISMAX`).a,
    ]),
  ).toEqual([
    [[], [], 2],
    [["a"], ["a"], 1],
  ]);
  expect([keys("i 'the fox'"), keys("i 'the fox' NOSTOPWORDS")]).toEqual([["a"], []]);
  expect(
    ["DIALECT 4", "DIALECT 4 WITHCOUNT", "WITHOUTCOUNT"].map(
      (option) => ask(`FT.SEARCH i * LIMIT 0 1 ${option}`)[0],
    ),
  ).toEqual([1, 2, 1]);
  expect([
    keys("i @g:{$p} PARAMS 2 p 'ice\\ tea' DIALECT 2"),
    keys("i '@g:{\"a\\1\"}' DIALECT 2"),
    keys('i "it\'s" DIALECT 2'),
  ]).toEqual([["a"], ["b"], ["b"]]);
  expect(keys("i 'red\\fox'")).toEqual(["a"]);
  expect(ask("FT.SEARCH i fox RETURN 1 __key")).toEqual([1, "a", ["__key", "a"]]);
});

test("as in Redis, a JSON field takes one array, and a boolean only by itself", () => {
  const values = {
    one: "[true]",
    array: '[["x",null]]',
    several: '["x","y"]',
    arrays: '[["x"],["y"]]',
    mixed: '["x",true]',
  };
  const { keys } = after(
    "FT.CREATE i ON JSON SCHEMA $[*] AS g TAG",
    ...Object.entries(values).map(([key, json]) => `JSON.SET ${key} $ '${json}'`),
  );
  expect(keys("i *")).toEqual(["array", "one", "several"]);
});

test("synonyms apply to all documents at once, and go with their index", () => {
  const { ask, keys } = after(...animals, "FT.SYNUPDATE i pets Hound dog", "FT.SYNUPDATE i noisy hound cat");
  expect([keys("i hound").sort(), keys("i @title:hound"), keys("i hound VERBATIM")]).toEqual([
    ["a", "b", "c"],
    ["b"],
    [],
  ]);
  expect(ask("FT.SYNDUMP i")).toEqual(["cat", ["noisy"], "dog", ["pets"], "hound", ["pets", "noisy"]]);
  expect(ask("FT.EXPLAIN i '@kind:{very\\ wild|a b}'")).toBe(
    "TAG:@kind {\n  very\\ wild\n  INTERSECT {\n    a\n    b\n  }\n}\n",
  );
  expect(ask("FT.EXPLAIN i '@title:hound -@kind:{wild}' DIALECT 2")).toBe(
    "INTERSECT {\n  @title:UNION {\n    @title:hound\n    @title:~pets(expanded)\n    @title:~noisy(expanded)\n    @title:+hound(expanded)\n  }\n  NOT{\n    TAG:@kind {\n      wild\n    }\n  }\n}\n",
  );
  expect([ask("FT.DROPINDEX i"), ask(animals[0]), ask("FT.SYNDUMP i")]).toEqual(["OK", "OK", []]);
});

test("FT.SPELLCHECK suggests words of the index and of dictionaries", () => {
  const { ask } = after(...animals);
  expect([
    ask("FT.DICTADD d box fog box"),
    ask("FT.DICTDEL d fog none"),
    ask("FT.DICTADD ok cot"),
    ask("FT.DICTDUMP d"),
  ]).toEqual([2, 1, 1, ["box"]]);
  const twoThirds = String(2 / 3);
  expect(ask("FT.SPELLCHECK i 'dox cot fox' TERMS INCLUDE d TERMS EXCLUDE ok")).toEqual([
    [
      "TERM",
      "dox",
      [
        [twoThirds, "dog"],
        [twoThirds, "fox"],
        ["0", "box"],
      ],
    ],
  ]);
  expect(ask("FT.SPELLCHECK i @title:cot")).toEqual([["TERM", "cot", []]]);
  expect(ask(`FT.DICTADD d ${"x".repeat(1 << 20)}`)).toContain("limited to");
  expect([ask("FLUSHALL"), ask("FT.DICTDUMP d")]).toEqual(["OK", []]);
});

test("a snapshot has the synonyms and dictionaries", () => {
  const { node } = after(...animals, "FT.SYNUPDATE i pets hound dog", "FT.DICTADD d box");
  const restored = after();
  const loader = snapshotLoader(restored.node.keyspace);
  for (const chunk of keyspaceChunks(node.keyspace)) loader.load(chunk);
  loader.finish();
  expect([restored.keys("i hound"), restored.ask("FT.DICTDUMP d")]).toEqual([["b", "a"], ["box"]]);
});

test("FT.PROFILE has the reply of its query and the plan, or only the query's error", () => {
  const { ask } = after(...animals);
  const plan = ["Type", "TERM", "Term", "cat", "Estimated number of matches", 1];
  expect(ask("FT.PROFILE i SEARCH QUERY cat NOCONTENT")).toEqual([
    [1, "c"],
    ["Shards", [["Total profile time", "0", "Iterators profile", plan]], "Coordinator", []],
  ]);
  expect(ask("FT.PROFILE i AGGREGATE QUERY * GROUPBY 0 REDUCE COUNT 0 AS n")[0]).toEqual([1, ["n", "3"]]);
  expect(ask("FT.PROFILE i SEARCH QUERY cat SORTBY none")).toStartWith("-SEARCH_PROP_NOT_FOUND");
});

test("FT.INFO gives back the options of the index, and stop words only if they were given", () => {
  const { ask } = after(
    "FT.CREATE plain SCHEMA t TEXT",
    "FT.CREATE i FILTER @n>1 LANGUAGE french LANGUAGE_FIELD l PAYLOAD_FIELD p NOFREQS STOPWORDS 1 le SCHEMA t TEXT NOSTEM SORTABLE",
  );
  const info = ask("FT.INFO i");
  expect(
    ["index_options", "index_definition", "attributes", "stopwords_list"].map((name) =>
      info[info.indexOf(name) + 1].flat().join(" "),
    ),
  ).toEqual([
    "NOFREQS",
    "key_type HASH prefixes  filter @n>1 default_language french language_field l default_score 1 payload_field p indexes_all false",
    "identifier t attribute t type TEXT WEIGHT 1 SORTABLE NOSTEM",
    "le",
  ]);
  expect(ask("FT.INFO plain")).not.toContain("stopwords_list");
});

test("below feature level 15 the newer options of an index are refused", () => {
  const { ask, node } = after("FT.CREATE i SCHEMA t TEXT");
  node.keyspace.level = 14;
  const options = [
    "FILTER 1",
    "LANGUAGE german",
    "LANGUAGE_FIELD l",
    "PAYLOAD_FIELD p",
    "NOOFFSETS",
    "NOFIELDS",
    "NOFREQS",
    "INDEXALL DISABLE",
    "ASYNC",
  ];
  for (const option of options)
    expect(ask(`FT.CREATE x ${option} SCHEMA t TEXT`)).toEndWith("needs feature level 15");
  expect(ask("FT.ALTER i SCHEMA ADD n TEXT PHONETIC dm:en")).toEndWith("needs feature level 15");
  expect(ask("FT.CREATE x LANGUAGE english NOHL MAXTEXTFIELDS SCHEMA t TEXT")).toBe("OK");
});

test("a prefix, suffix or infix of one byte matches nothing", () => {
  const { keys } = after("FT.CREATE i SCHEMA t TEXT g TAG", "HSET a t 'fox été' g fox", "HSET b t dog g dog");
  for (const query of ["f*", "*x", "*o*", "@g:{f*}", "@g:{*x}", "'fox f*'"])
    expect([query, keys(`i ${query}`)]).toEqual([query, []]);
  for (const query of ["fo*", "é*", "'d*|fox'", "'@g:{d*|fo*}'", "'fox -f*'", `"w'f*'"`])
    expect([query, keys(`i ${query} DIALECT 2`)]).toEqual([query, ["a"]]);
});

test("from dialect 2 on, $ in a phrase is part of a word", () => {
  const { keys } = after("FT.CREATE i SCHEMA t TEXT", "HSET a t 'buy \\$abc'", "HSET b t 'buy $abc'");
  expect(keys(`i '"buy $abc"' PARAMS 2 abc other DIALECT 2`)).toEqual(["a"]);
  expect(keys(`i '"buy \\$abc"' DIALECT 2`)).toEqual(["a"]);
  expect(keys(`i '"buy $abc"'`)).toEqual(["b"]);
});

test("simplified and traditional Chinese match each other", () => {
  const { ask, keys } = after(
    "FT.CREATE i LANGUAGE chinese SCHEMA t TEXT",
    "HSET s t 那时我们学习数据库，马",
    "HSET t t 那時我們學習數據庫，馬",
  );
  for (const query of ["那时", "那時", "马", "馬", "学习数据库", "學習數據庫"])
    expect([query, keys(`i ${query}`).sort()]).toEqual([query, ["s", "t"]]);
  expect([keys(`i '"那時"'`), keys("i 那时 VERBATIM")]).toEqual([["t"], ["s"]]);
  expect(ask("FT.SEARCH i 学习 HIGHLIGHT INKEYS 1 t")[2][1]).toBe(utf8Of("那時我們<b>學習</b>數據庫，馬"));
});

test("FT.INFO has the default stop words at the same position, under another name", () => {
  const { ask, node } = after();
  node.queryDefaults = { ...redisDefaults, isStrict: false };
  ask("RAFT.SETTINGS SET strict-redis-modules no");
  ask("FT.CREATE plain SCHEMA t TEXT");
  ask("FT.CREATE i STOPWORDS 1 le SCHEMA t TEXT");
  const [plain, own] = [ask("FT.INFO plain"), ask("FT.INFO i")];
  expect([plain.includes("stopwords_list"), plain[own.indexOf("stopwords_list")]]).toEqual([
    false,
    "default_stopwords",
  ]);
});
