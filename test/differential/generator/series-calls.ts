// Random calls of the time series commands, to which vlot's replies are meant to be RedisTimeSeries'. They avoid the differences in
// docs/reference/time-series.md: rules are created on empty sources without NaN, and a time-weighted average has no filter. They also avoid two
// faults of the module: its index is wrong after RENAME or COPY onto a key, and it loses samples when it splits a chunk that has only one.

const exact = ["min", "max", "sum", "count", "first", "last", "range", "countnan", "countall"];
const plain = [...exact, "avg", "std.p", "std.s", "var.p", "var.s"];
const malformed = [
  "-1",
  "0",
  "1.5",
  "x",
  "",
  "01",
  "1.",
  "+1",
  "1e999",
  "COUNT",
  "a=(",
  "=",
  "sum,",
  "EMPTY",
];
const conditions = ["a=1", "a=2", "a=(1,2)", "b=x", "b!=x", "b=", "b!=", "a!=(1,3)", "b=(x,y)", "a=()"];

/** The calls that set up some series on an empty server, and `count` random ones. */
export function seriesRound(random, count) {
  const pick = (all) => all[random.below(all.length)];
  const maybe = (text, odds = 2) => (random.below(odds) === 0 ? text : "");
  let now = 100 + random.below(3) * 2 ** 40;
  const base = now;
  const past = () => base + random.below(now - base + 20);
  const time = () => (random.below(4) === 0 ? past() : (now += pick([0, 1, 1, 2, 3, 7, 7, 40])));
  const number = () => pick([`${random.below(9)}`, `${(random.below(4000) - 900) / 4}`, "2.5e2"]);
  const anyValue = () =>
    pick([number(), number(), "nan", `${random.below(1e6) / 977}e${random.below(36) - 16}`]);
  const labels = () => `LABELS a ${1 + random.below(2)} ${maybe(`b ${pick(["x", "y"])}`)}`;
  const policy = () => pick(["LAST", "last", "FIRST", "MIN", "MAX", "SUM", "BLOCK"]);
  const sizes = () => `${maybe(`CHUNK_SIZE ${pick([48, 64, 128])}`)} ${maybe("ENCODING UNCOMPRESSED", 3)}`;
  const options = () =>
    `${maybe(`RETENTION ${pick([0, 60, 300])}`, 3)} ${sizes()} ${maybe(`DUPLICATE_POLICY ${policy()}`)} ${maybe("IGNORE 3 2", 4)}`;
  const [source, free] = [() => pick(["s0", "s1"]), () => pick(["p0", "p1", "p1", "p2"])];
  const anyKey = () => pick([source(), free(), free(), `d${random.below(4)}`, `d${random.below(4)}`]);
  const range = (isReversed, names = null) => {
    const isWeighted = names === null && random.below(4) === 0;
    const list = names ?? [pick(plain), maybe(`${pick(plain)},${pick(plain)}`, 4)].filter(Boolean).join(",");
    const position = maybe(`BUCKETTIMESTAMP ${pick(isWeighted ? ["-", "~"] : ["start", "mid", "+"])}`, 3);
    const aggregation = `${maybe(`ALIGN ${pick(["start", "+", "3", "1000"])}`, 3)} AGGREGATION
      ${isWeighted ? `twa${maybe(`,${list}`, 3)}` : list} ${pick([1, 5, 10, 33])} ${position} ${maybe("EMPTY")}`;
    const filters = `${maybe(`FILTER_BY_VALUE 1 ${number()}`, 4)} ${maybe(`FILTER_BY_TS ${past()} ${past()} ${now}`, 6)}`;
    const rest = isWeighted ? aggregation : `${filters} ${maybe(aggregation)}`;
    const latest = isReversed && rest.trim() !== "" ? "" : maybe("LATEST");
    return `${pick([base - 9, past(), past()])} ${pick(["+", now + 30, past()])} ${latest} ${maybe(`COUNT ${1 + random.below(9)}`, 4)} ${rest}`;
  };
  const shown = () => pick(["", "WITHLABELS", "SELECTED_LABELS A b c __source__"]);
  const filter = () => `FILTER ${pick(conditions.slice(0, 3))} ${maybe(pick(conditions))}`;
  const makers = [
    ...Array(6).fill(() => `TS.ADD ${source()} ${time()} ${number()}`),
    ...Array(5).fill(
      () =>
        `TS.ADD ${free()} ${time()} ${anyValue()} ${maybe(`ON_DUPLICATE ${policy()}`)} ${options()} LABELS c 1`,
    ),
    () =>
      `TS.MADD ${free()} ${time()} ${anyValue()} ${source()} ${time()} ${number()} ${source()} ${(now += 1)} 1`,
    () => `TS.${pick(["INCRBY", "DECRBY"])} ${pick([source(), free()])} ${number()} TIMESTAMP ${time()}`,
    () => `TS.DEL ${pick(["s0", free()])} ${past()} ${pick([past(), past(), now, "+"])}`,
    () =>
      pick([
        `TS.CREATE ${free()} ${options()}`,
        `TS.ALTER ${free()} ${options().replace(/CHUNK_SIZE \d+/, "")}`,
        `TS.ALTER ${source()} ${labels()}`,
      ]),
    () =>
      maybe(pick([`DEL ${free()}`, `COPY ${anyKey()} p2`, "RENAMENX p1 p2", "SET p2 v", "DEL d1"]), 3) ||
      "TYPE p0",
    () => pick([`TS.GET ${anyKey()} ${maybe("LATEST")}`, `TS.INFO ${anyKey()} ${maybe("DEBUG")}`]),
    () => `TS.RANGE ${anyKey()} ${range(false)}`,
    () => `TS.RANGE ${anyKey()} ${range(false)}`,
    () => `TS.REVRANGE ${anyKey()} ${range(true)}`,
    () =>
      pick([
        `TS.QUERYINDEX ${pick(conditions)} ${pick(conditions)}`,
        `TS.MGET ${maybe("LATEST")} ${shown()} ${filter()}`,
      ]),
    () => pick([`TS.MRANGE ${range(false)}`, `TS.MREVRANGE ${range(true)}`]) + ` ${shown()} ${filter()}`,
    () =>
      `TS.${pick(["MRANGE", "MREVRANGE"])} ${range(false, pick(exact))} ${shown()} FILTER a=(1,2) e= GROUPBY ${pick(["a", "b"])} REDUCE ${pick(plain)}`,
  ];
  const setup = [
    ...["s0", "s1"].map((key) => `TS.CREATE ${key} ${sizes()} DUPLICATE_POLICY ${policy()} ${labels()}`),
    ...[0, 1, 2, 3].map((at) => `TS.CREATE d${at} ${sizes()} ${labels()} e 1`),
    ...[0, 1, 2, 3].map(
      (at) =>
        `TS.CREATERULE s${at >> 1} d${at} AGGREGATION ${at === 3 ? "twa" : pick(plain.filter((name) => name !== "countnan"))} ${pick([10, 25, 60])} ${maybe("7")}`,
    ),
    ...[
      "TS.CREATERULE d0 d1 AGGREGATION sum 5",
      "TS.CREATERULE s0 s1 AGGREGATION sum 5",
      "TS.DELETERULE s0 d2",
    ],
    ...["TS.CREATERULE s0 d2 AGGREGATION sum 5", "RENAME s0 moved", "TS.INFO d0", "RENAME moved s0"],
  ];
  const lines = [...setup, ...Array.from({ length: count }, () => pick(makers)())];
  return lines.map((line, at) => {
    const args = line.trim().split(/\s+/);
    const isSafe = at >= setup.length && /^TS\.(ADD p|CREATE|M?(REV)?RANGE|M?GET|QUERY)/.test(line);
    if (!isSafe || random.below(12) > 0 || args.length < 4 || /EMPTY|twa/.test(line)) return args;
    const place = 2 + random.below(args.length - 2);
    return random.below(3) === 0 ? args.slice(0, place) : args.with(place, pick(malformed));
  });
}
