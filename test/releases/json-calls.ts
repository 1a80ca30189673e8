// Random JSON commands on a few small documents.

import { pick, some } from "../search/random-writes.ts";

const names = ["a", "b", "c", "$c", "a b", "7"];
const scalars =
  `0 7 7.0 -1 2.5 1e2 9007199254740993 9223372036854775807 1e308 true false null "" "a" "7" "ab\\n" "\\u00e9"`.split(
    " ",
  );
const segments = [
  ..."..a ..b .a .a .b .b .c .* [*] [0] [-1] [9] [0,1] [1:] [::2] ..* ..[0] .$c .7".split(" "),
  `["a b"]`,
  "['a','b']",
];
const filters = [
  ..."@>1 @==7 @.a @.a==7.0 @.b!=null !@.a @.a<=$.b @==true @[0]>0||@.b".split(" "),
  ...["a", "^A", "(?i)^A", "(", "(?=a)", "\\\\d", "\\\\pL", "(?x) a", "[[:alpha:]]"].map(
    (source) => `@=~"${source}"`,
  ),
];

function value(random, depth = 2) {
  const kind = depth === 0 ? 0 : random.below(4);
  if (kind < 2) return pick(random, scalars);
  const items = some(random, 4, () => value(random, depth - 1)).slice(random.below(5) === 0 ? 4 : 0);
  return kind === 2 ? `[${items}]` : `{${items.map((item) => `"${pick(random, names)}":${item}`)}}`;
}

function path(random) {
  if (random.below(8) === 0)
    return pick(random, ["$", ".", "$c", "$a", "a", "a.b", "[0]", "", "$.", "$[", "$..", "$.a.", "$ .a"]);
  const segment = () => (random.below(6) === 0 ? `[?(${pick(random, filters)})]` : pick(random, segments));
  return (random.below(4) === 0 ? "" : "$") + some(random, 2, segment).join("");
}

function call(random) {
  const key = () => pick(random, ["j", "j", "j", "j", "j", "j", "k", "none", "string"]);
  const at = () => path(random);
  const any = () => value(random, random.below(3));
  const index = () => pick(random, ["0", "1", "-1", "2", "-5", "9", "x"]);
  const number = () => pick(random, scalars.slice(0, 10));
  const maybe = (...args) => args.slice(0, random.below(args.length + 1));
  const forms = [
    () => ["SET", key(), at(), any(), ...maybe(pick(random, ["NX", "XX"]))],
    () => ["MSET", ...some(random, 2, () => [key(), at(), any()]).flat()],
    () => ["MERGE", key(), at(), any()],
    () => [
      "GET",
      key(),
      ...pick(random, [[], [], ["INDENT", "\t", "NEWLINE", "\n"], ["NOESCAPE"]]),
      ...maybe(at(), at()),
    ],
    () => ["MGET", key(), key(), at()],
    () => [pick(random, "DEL FORGET CLEAR TOGGLE".split(" ")), key(), at()],
    () => [pick(random, "TYPE RESP STRLEN ARRLEN OBJLEN OBJKEYS".split(" ")), key(), ...maybe(at())],
    () => [pick(random, ["NUMINCRBY", "NUMMULTBY"]), key(), at(), number()],
    () => ["STRAPPEND", key(), ...maybe(at()), pick(random, scalars.slice(-6))],
    () => ["ARRAPPEND", key(), at(), ...some(random, 2, any)],
    () => ["ARRINSERT", key(), at(), index(), any()],
    () => ["ARRINDEX", key(), at(), pick(random, [any(), "7", "7.0"]), ...maybe(index(), index())],
    () => ["ARRPOP", key(), ...maybe(at(), index())],
    () => ["ARRTRIM", key(), at(), index(), index()],
    () => ["DEBUG", "MEMORY", key(), ...maybe(at())],
  ];
  const [name, ...args] = pick(random, forms)();
  if (random.below(12) === 0) args.splice(random.below(args.length + 1), random.below(2), ...maybe(any()));
  return [`JSON.${name}`, ...args];
}

export function jsonEpisode(random) {
  const document = () => `{${names.slice(0, 4).map((name) => `"${name}":${value(random)}`)}}`;
  const calls = [
    ["SET", "string", "1"],
    ["JSON.SET", "j", "$", document()],
    ["JSON.SET", "k", "$", value(random)],
    ...Array.from({ length: 30 }, () => call(random)),
    ["JSON.MGET", "j", "k", "none", "$"],
  ];
  return { title: "JSON", calls };
}
