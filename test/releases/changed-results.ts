// Every way in which the current build answers a client of one node otherwise than a released build. The tables in docs/reference/upgrades.md are
// generated from it. An input that worked in a release and now finds nothing or is refused belongs here only if its old result was wrong.

import type { Args } from "../differential/targets/target.ts";
import { isError } from "./replies.ts";
import {
  byKey,
  comparableInfo,
  definitionOf,
  findsMore,
  hasNumber,
  hasShortAffix,
  hasTwoReadings,
  isWithin,
  omitted,
  positions,
  rounded,
  textOf,
  withFields,
  withSortedFields,
  withValues,
} from "./reply-changes.ts";

export interface Call {
  /** The full name of the command. */
  readonly name: string;
  readonly args: Args;
  /** The calls of its episode before it. */
  readonly earlier: readonly Args[];
}

export interface ChangedResult {
  /** The feature levels of the releases that answer otherwise. */
  readonly from: readonly number[];
  readonly commands: RegExp;
  /** For the upgrade notes. */
  readonly note: string;
  /** The setting with which 0.15's result returns. */
  readonly setting?: (typeof redisSettings)[number];
  /** Calls that show the change. */
  readonly example: readonly string[];
  /** Takes what has changed out of a reply that is no error (replies.ts). The rest must be equal. */
  without?(value, call: Call): unknown;
  /** Whether the difference is this change. */
  accepts?(before, now, call: Call): boolean;
}

/** With all of them, search and JSON follow Redis as 0.15 did. */
export const redisSettings = [
  "search-min-prefix 2",
  "search-min-stem-len 4",
  "strict-redis-modules yes",
] as const;

const [minPrefix, minStem, strict] = redisSettings;
const queries = /^ft\.(search|aggregate)$/;
const hashes = [
  "FT.CREATE i SCHEMA t TEXT u TEXT NOSTEM g TAG n NUMERIC",
  "HSET d:1 t cat u run n 2.50",
  "HSET d:2 t 'cat cat fly' n 2.5",
];
/** FT.INFO does not wait until the index is complete, and a query does. */
const information = [...hashes, "FT.SEARCH i * LIMIT 0 0", "FT.INFO i"];
const documents = ["FT.CREATE i ON JSON SCHEMA $..n AS n NUMERIC", `JSON.SET d:1 $ '{"n":[1,2]}'`];
const vectors = [
  "FT.CREATE i SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 n NUMERIC",
  String.raw`HSET d:1 v "\x00\x00\x00\x00\x00\x00\x80\x3f" n 1`,
];
const knn = (rest) =>
  String.raw`FT.SEARCH i "*=>[KNN 1 @v $v AS d]" ${rest} PARAMS 2 v "\xcd\xcc\xcc\x3d\x00\x00\x00\x00" DIALECT 2`;

export const changedResults: readonly ChangedResult[] = [
  {
    from: [15],
    commands: /^ft\.(search|aggregate|explain|explaincli|profile)$/,
    note: "A prefix, suffix or infix of one byte, such as `a*`, matches again, and `-a*` excludes its matches.",
    setting: minPrefix,
    example: [...hashes, "FT.SEARCH i c*"],
    accepts: (before, now, call) => hasShortAffix(call) && findsMore(before, now, call),
  },
  {
    from: [15],
    commands: queries,
    note: "English words of three letters are found by their stems again: `flying` finds `fly`.",
    setting: minStem,
    example: [...hashes, "FT.SEARCH i flying"],
    accepts: (before, now, call) => /fly|\bad/.test(textOf(call)) && findsMore(before, now, call),
  },
  {
    from: [14, 15],
    commands: queries,
    note: "A term that 0.14 and 0.15 read in different ways matches [both readings](text-search.md#words): `x\\y`, a parameter with a backslash, `w'$p'`, and a phrase with `$`.",
    setting: strict,
    example: [...hashes, String.raw`HSET d:3 t 'x\y'`, "HSET d:4 t 'x y'", String.raw`FT.SEARCH i 'x\y'`],
    accepts: (before, now, call) =>
      hasTwoReadings(call) &&
      // In 0.15, a field name could end at the backslash.
      (findsMore(before, now, call) || (!isError(now) && /@\w+:[^{]*\\\w/.test(call.args[2]))),
  },
  {
    from: [15],
    commands: /^ft\.(search|aggregate|info|tagvals)$/,
    note: "A JSON document is indexed again if a field selects several arrays, or a boolean beside other tags.",
    setting: strict,
    example: [...documents, `JSON.SET d:2 $ '{"n":[1],"a":{"n":[2]}}'`, "FT.SEARCH i *"],
    accepts: (before, now, call) =>
      / \$\.\.\w AS /.test(definitionOf(call)) &&
      (/info|tagvals/.test(call.name)
        ? !isError(now)
        : findsMore(before, now, call, true) && (!isError(before) || /VALUE|PARSE_ARGS/.test(before))),
  },
  {
    from: [15],
    commands: queries,
    note: "`INFIELDS` limits only the words without a field name again, and of nested field names the inner one counts.",
    setting: strict,
    example: [...hashes, "FT.SEARCH i @t:cat INFIELDS 1 u"],
    accepts: (before, now, call) =>
      (call.args.includes("INFIELDS")
        ? /@\W*[tu]\b/
        : /@\W*\w+\W*:(?![[{]).*@\W*[tu]\b|@t\|u.*@\W*[tu]\b/
      ).test(call.args[2]) && findsMore(before, now, call),
  },
  {
    from: [15],
    commands: /^ft\.search$/,
    note: "A hash is returned with its `SCORE_FIELD` again.",
    setting: strict,
    example: ["FT.CREATE i SCORE_FIELD s SCHEMA t TEXT", "HSET d:1 t cat s 0.5", "FT.SEARCH i cat"],
    without: (value, call) =>
      withFields(value, ([name]) => name !== /SCORE_FIELD (\S+)/.exec(definitionOf(call))?.[1]),
  },
  {
    from: [15],
    commands: /^ft\.info$/,
    note: "`FT.INFO` has `default_stopwords` for an index without `STOPWORDS`.",
    setting: strict,
    example: information,
    without: (info) => omitted(info, /^default_stopwords$/),
  },
  {
    from: [14, 16],
    commands: /^ft\.info$/,
    note: "For an index without `STOPWORDS`, the field `stopwords_list` of `FT.INFO` is now named `default_stopwords`. Under the old name, libraries such as RedisVL took the default list for a part of the schema.",
    example: information,
    without: (info, call) =>
      definitionOf(call).includes("STOPWORDS") ? info : omitted(info, /^(stopwords_list|default_stopwords)$/),
  },
  {
    from: [15],
    commands: queries,
    note: "Queries that Redis refuses and 0.14 answered are answered again: a repeated `SORTBY` or vector attribute, of which the last counts; a distance with the name of a field; an unknown `SCORER` where no score is used; and some malformed numbers, operators and empty strings.",
    setting: strict,
    example: [...hashes, "FT.SEARCH i * SORTBY t SORTBY n"],
    accepts: (before) =>
      isError(before) &&
      /Multiple SORTBY|cannot be `AS`|No such scorer|specified (twice|more than once)|already exists in schema|\(1e999\)|Syntax error|INDEXEMPTY|Parameter not found/.test(
        before,
      ),
  },
  {
    from: [15],
    commands: /^ft\.search$/,
    note: "A JSON field without `SORTABLE` whose path selects `null` first is sorted by its next value again.",
    example: [
      "FT.CREATE i ON JSON SCHEMA $..t AS t TEXT",
      `JSON.SET d:1 $ '{"t":null,"a":{"t":"x"}}'`,
      "FT.SEARCH i * SORTBY t WITHSORTKEYS",
    ],
    without: (value, call) =>
      / \$\.\.t AS /.test(definitionOf(call)) && /SORTBY [tg]/.test(call.args.join(" "))
        ? { ...value, rows: byKey(value.rows).map((row) => omitted(row, /^sortkey$/)) }
        : value,
  },
  {
    from: [15],
    commands: /^config\|(set|get)$/,
    note: "`CONFIG SET` accepts any value again for an option of a Redis module that has [no effect](options.md#options-without-effect).",
    setting: strict,
    example: ["CONFIG SET bf-error-rate 0.5"],
    accepts: (before, now, { args }) =>
      /^(search|ts|bf|cf)-/.test(args[2]) &&
      !isError(now) &&
      (isError(before) || Object.keys(before).length === 0),
  },
  {
    from: [15],
    commands: /^(ft\.)?config\|set$/,
    note: "`search-on-timeout` and `search-on-oom` can be set to `return`. A query still fails rather than return a partial result.",
    example: ["CONFIG SET search-on-timeout return"],
    accepts: (before, now, { args }) =>
      /on.(timeout|oom)$/i.test(args[2]) && isError(before) && now === "+OK",
  },
  {
    from: [15],
    commands: /^ft\.config\|get$/,
    note: "The defaults of `search-min-prefix` and `search-min-stem-len` are 1 and 3.",
    example: ["FT.CONFIG GET MINPREFIX"],
    accepts: (_, now, { args }) => /^MIN(PREFIX|STEMLEN)$/.test(args[2]) && !isError(now),
  },
  {
    from: [15],
    commands: /^json\.arrindex$/,
    note: "`JSON.ARRINDEX` finds `7.0` for `7` again, and the reverse, unless the array has the number as it was given.",
    setting: strict,
    example: ["JSON.SET j $ [7.0]", "JSON.ARRINDEX j $ 7"],
    accepts: (before, now, call) =>
      hasNumber(call) && positions(before, now).every(([old, fresh]) => old === fresh || old === ":-1"),
  },

  {
    from: [14],
    commands: /^(ft|json|bf)\./,
    note: "Errors of search and JSON commands have the codes and texts of Redis 8.8, and some calls that were refused now work.",
    example: ["FT.CREATE i ON HASH PREFIX 1 d:"],
    accepts: (before) => isError(before),
  },
  {
    from: [14],
    commands: queries,
    note: "Scores are those of Redis 8.8, so rows without `SORTBY` can come in another order.",
    example: [...hashes, "FT.SEARCH i cat WITHSCORES"],
    without(value, { name, args }) {
      const rows = value.rows.map((row) => omitted(row, /^score$/));
      const isByScore = name === "ft.search" && !args.includes("SORTBY") && !args[2].includes("KNN");
      return withFields({ ...value, rows: isByScore ? byKey(rows) : rows }, ([field]) => field !== "__score");
    },
  },
  {
    from: [14],
    commands: /^ft\.search$/,
    note: "`SORTBY … DESC` also reverses rows with equal values, and equal distances of a KNN query with a filter are ordered by score.",
    example: [...hashes, "FT.SEARCH i * SORTBY n DESC"],
    without(value, { args }) {
      const sortedBy = args.lastIndexOf("SORTBY");
      const hasTies =
        sortedBy < 0
          ? args[2].includes("KNN")
          : args[sortedBy + 2] === "DESC" && args[sortedBy + 1] !== "@id";
      return hasTies ? { ...value, rows: byKey(value.rows) } : value;
    },
  },
  {
    from: [14],
    commands: queries,
    note: "A word without a field name also finds its stem in a `NOSTEM` field: `runs` finds `run`.",
    example: [...hashes, "FT.SEARCH i runs"],
    accepts: (before, now, call) =>
      definitionOf(call).includes("NOSTEM") &&
      /\w(s|ing)\b/.test(textOf(call)) &&
      findsMore(before, now, call),
  },
  {
    from: [14],
    commands: queries,
    note: "A fuzzy or wildcard term can match the empty value of a field with `INDEXEMPTY`.",
    example: ["FT.CREATE i SCHEMA t TEXT INDEXEMPTY", "HSET d:1 t ''", "FT.SEARCH i %c%"],
    accepts: (before, now, call) =>
      definitionOf(call).includes("TEXT INDEXEMPTY") &&
      /%\w%|%%\w\w?%/.test(textOf(call)) &&
      findsMore(before, now, call),
  },
  {
    from: [14],
    commands: /^ft\.search$/,
    note: "`RETURN` writes a `NUMERIC` field of a hash as a number, so `2.50` becomes `2.5`.",
    example: [...hashes, "FT.SEARCH i @u:run RETURN 1 n"],
    without: (value, { args }) =>
      args.includes("RETURN")
        ? withValues(value, (name, text) =>
            name === "n" && /^\$[+\d]/.test(text) ? Number(text.slice(1)) : text,
          )
        : value,
  },
  {
    from: [14],
    commands: /^ft\.search$/,
    note: "`RETURN` has distances first, and knows `__key`. Without `RETURN`, a row has each distance once, and then the field of `SORTBY`.",
    example: [...vectors, knn("RETURN 2 n __key")],
    without(value, call) {
      const { args } = call;
      const sortedBy = args.includes("RETURN") ? null : args[args.lastIndexOf("SORTBY") + 1].replace("@", "");
      const { rows } = withFields(
        value,
        ([name]) => name !== "__key" && (name !== sortedBy || !definitionOf(call).includes("ON JSON")),
      );
      return { ...value, rows: rows.map(withSortedFields) };
    },
  },
  {
    from: [14],
    commands: queries,
    note: "Distances of `FLOAT32` vectors have that precision, so their last digits differ.",
    example: [...vectors, knn("RETURN 1 d")],
    without: (value, { args }) => (/KNN|VECTOR_RANGE/.test(args[2]) ? rounded(value) : value),
  },
  {
    from: [14],
    commands: /^ft\.aggregate$/,
    note: "In dialect 3, `FT.AGGREGATE` returns all values of a JSON field that a step uses as an array, where it returned the first.",
    example: [...documents, "FT.AGGREGATE i * SORTBY 1 @n DIALECT 3"],
    accepts: (before, now, call) =>
      call.args.at(-1) === "3" &&
      definitionOf(call).includes("ON JSON") &&
      !isError(before) &&
      before.total === now.total &&
      before.rows.length === now.rows.length &&
      now.rows.every(({ fields }, at) => {
        const old = Object.fromEntries(before.rows[at].fields);
        return (
          fields.every(([name, text]) => Bun.deepEquals(old[name], text) || text.startsWith?.("$[")) &&
          Object.keys(old).every((name) => name in Object.fromEntries(fields))
        );
      }),
  },
  {
    from: [14],
    commands: /^ft\.aggregate$/,
    note: "Before `SORTBY … MAX n`, `LIMIT 0 0` returns no rows; and `MAX 0` lifts the count of an earlier `LIMIT`.",
    example: [...hashes, "FT.AGGREGATE i * LIMIT 0 0 SORTBY 1 @n MAX 1"],
    accepts: (before, now, { args }) =>
      /LIMIT (0 0 .*MAX|.*MAX 0)/.test(args.join(" ")) && isError(before) === isError(now),
  },
  {
    from: [14],
    commands: /^ft\.info$/,
    note: "`FT.INFO` has more fields and options, the flags of a field in Redis' order, and Redis' texts for indexing failures.",
    example: information,
    accepts: (before, now) => isWithin(comparableInfo(before), comparableInfo(now)),
  },
  {
    from: [14],
    commands: /^(ft\.)?config\|(get|set)$/,
    note: "The options of [search](search.md#settings) take effect, so an invalid value is refused, and `CONFIG GET` shows the value that is in force.",
    example: ["CONFIG SET search-timeout soon"],
    accepts: (_, now, { name, args }) =>
      name.endsWith("get")
        ? !isError(now) && Object.keys(now).length > 0
        : args[2].startsWith("search-") && /argument (couldn't be parsed|must be)/.test(now),
  },
  {
    from: [14],
    commands: /^json\.arrindex$/,
    note: "In an array with both `7.0` and `7`, `JSON.ARRINDEX` finds the one that was given.",
    example: ["JSON.SET j $ [7.0,7]", "JSON.ARRINDEX j $ 7"],
    accepts: (before, now, call) =>
      hasNumber(call) &&
      positions(before, now).every(
        ([old, fresh]) => old === fresh || (old !== ":-1" && Number(fresh.slice(1)) > Number(old.slice(1))),
      ),
  },
  {
    from: [14],
    commands: /^json\./,
    note: "A regular expression in a JSONPath with syntax that only Redis has, such as `(?x)`, gets an error. It silently matched nothing.",
    example: [`JSON.SET j $ '["a"]'`, `JSON.GET j '$[?(@=~"(?x) a")]'`],
    accepts: (_, now) => isError(now) && now.startsWith("-ERR regular expression is not supported"),
  },
];

/** In Markdown, for an upgrade from the release of that feature level. */
export function changesTable(level: number): string {
  const hasSettings = level === 15;
  const rows = changedResults
    .filter(({ from }) => from.includes(level))
    .map(({ note, setting }) =>
      hasSettings ? `| ${note} | ${setting === undefined ? "" : `\`${setting}\` `}|` : `- ${note}`,
    );
  return [
    ...(hasSettings ? ["| change | to keep the result of 0.15 |", "| --- | --- |"] : []),
    ...rows,
    "",
  ].join("\n");
}
