// Lua's libraries against a real redis-server, with arguments around the limits of 32-bit and 64-bit integers.
//
// Left out, because they crash or hang the real server, or take gigabytes there:
//
//   string.rep                    counts whose low 32 bits are above a million
//   table.insert                  positions whose low 32 bits are below minus a million: it moves every element up from there
//   unpack                        ranges of 2^31 or more elements, which overflow an int in older servers
//   bit.tohex                     a width of -2^31, which crashes older servers
//   cjson.encode                  keys just below 2^31 with the check for sparse arrays switched off
//
// The sign of a NaN that is computed or parsed is not compared: vlot fixes it, so that replicas agree (docs/reference/differences.md).

import { expect, test } from "bun:test";
import { InProcessTarget } from "./targets/in-process-target.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import { withRedis } from "./targets/with-redis.ts";

const magnitudes = [
  ...["0", "0.5", "1", "1.5", "2", "3", "10", "16", "65", "255", "256", "1700000000123"],
  ...["2^31 - 1", "2^31 - 0.5", "2^31", "2^31 + 1", "2^31 + 65"],
  ...["2^32 - 2", "2^32 - 1", "2^32", "2^32 + 1", "2^32 + 2", "2^32 + 16", "2^32 + 65"],
  ...["2^53 - 1", "2^53", "2^53 + 2", "2^62", "2^63 - 1024", "2^63", "2^63 + 2048"],
  ...["2^64 - 2048", "2^64", "2^64 + 4096", "1e300", "math.huge", "0 / 0"],
];
/** As Lua writes them. Strings are converted where a number is expected. */
const numbers = [...magnitudes.flatMap((text) => [text, `-(${text})`]), "'4294967298'", "'0x100000001'"];
const badArguments = ["nil", "'x'", "{}"];

const digits = [2n ** 31n, 2n ** 32n, 2n ** 53n, 2n ** 63n, 2n ** 64n, 2n ** 70n].flatMap((limit) =>
  [-1n, 0n, 1n, 1025n].map((offset) => limit + offset),
);
const textsIn = (base, prefix = "") =>
  digits.flatMap((value) => ["", "-"].map((sign) => `'${sign}${prefix}${value.toString(base)}'`));
const oddTexts = [
  "",
  " ",
  "-",
  "+1",
  "--1",
  "- 1",
  " \\t10\\n ",
  "1 0",
  "0x",
  "0xg",
  "0X1F",
  "-0x1f",
  "0x0x1",
  "Zz",
]
  .concat(["1\\0002", "1.0", "1e1", "\\255", "@", "`", "[", "{", "/", ":", "0".repeat(80) + "1"])
  .map((text) => `'${text}'`);

/** Nine bytes around the sign bits of fields of all sizes. */
const byteStrings = ["00", "ff", "80", "7f", "01"]
  .flatMap((edge) => ["00", "ff", "a5"].flatMap((rest) => [edge + rest.repeat(7), rest.repeat(7) + edge]))
  .map((hex) => `'${hex.replace(/../g, (byte) => `\\${parseInt(byte, 16)}`)}'`);

const fields = ["b", "B", "h", "H", "i", "I", "l", "L", "T"].concat(
  [0, 1, 3, 4, 5, 7, 8, 9, 12, 16, 32].flatMap((size) => [`i${size}`, `I${size}`]),
);
const layouts = [
  "!bl",
  "!4bL",
  "!2bT",
  "!16bi16",
  "!bi8hd",
  "bl",
  "!8bi3l",
  "!b<l>L",
  "!3l",
  "i33",
  "!xlc3T",
];

const flags = ["", "5", "-25", "025", "+", " ", "#", ".0", ".22", "+030.22", "#-30.25", "99.99"];

/** Expressions in `n`, and the values that it takes. */
const cases = {
  "string.format": [
    [..."diuxXo"].flatMap((kind) => flags.map((flag) => `string.format('%${flag}${kind}|', n)`)),
    numbers,
  ],
  "string.format, other conversions": [
    ["%c", "%5c", "%-5c", "%s", "%q", "%.0f", "%5.2f", "%g", "%.17g", "%e", "%d %s", "%ld", "%jd", "%100d"]
      .map((format) => `string.format('${format}', n)`)
      .concat(["string.format('%d:%x:%c:%5.1f:%u', n, n, 65, n, n)", "n .. ''"]),
    [...numbers, ...badArguments],
  ],
  "positions in strings": [
    [
      ...["s:sub(n)", "s:sub(2, n)", "s:sub(n, n)", "s:sub(n, -2)", "string.sub(s, -n, n)"],
      ...["s:byte(n)", "s:byte(2, n)", "s:byte(n, -1)", "s:byte(n, n)"],
      ...["s:find('c', n)", "s:find('', n)", "s:find('%a', n)", "s:find('.', n, true)", "s:match('().', n)"],
    ],
    [...numbers, ...badArguments],
  ],
  "other integer arguments": [
    [
      ...["s:gsub('.', 'x', n)", "string.char(n)", "low(n) > 1e6 or #s:rep(n)", "s:gmatch('()', n)()"],
      ...["select(n, 'a', 'b', 'c')", "tonumber('11', n)", "error('text', low(n) > 1 and 0 or n)"],
      ...[
        "unpack(list(), n, n)",
        "low(n) < -2^30 or unpack(list(), n)",
        "low(n) > 2^30 or unpack(list(), 1, n)",
      ],
      ...["ipairs({})(list(), n)", "math.ldexp(1, n)", "math.ldexp(n, 1)", "math.frexp(n)"],
      ...["math.floor(n)", "math.ceil(n)", "math.modf(n)", "math.fmod(n, 7)", "n % 2^32"],
      "collectgarbage('setstepmul', n) and collectgarbage('setstepmul', 200)",
    ],
    [...numbers, ...badArguments],
  ],
  tables: [
    [
      ...[
        "table.concat(list(), ',', n)",
        "table.concat(list(), ',', 1, n)",
        "table.concat({[n] = 1}, '', n, n)",
      ],
      ...[
        "table.remove(list(), n)",
        "low(n) < -1e6 or changed(table.insert, n, 'new')",
        "table.maxn({[n] = 1})",
      ],
      ...[
        "#{1, 2, [n] = 3}",
        "next({[n] = 1})",
        "({[2^31 - 1] = 1, [-2^31] = 2, 3})[n]",
        "changed(rawset, n, 0)",
      ],
    ],
    numbers,
  ],
  "math.random": [
    ["math.random(n)", "math.random(n, 100)", "math.random(-100, n)", "math.random(-n, n)"]
      .map((call) => `math.randomseed(7) or ${call}`)
      .concat("math.randomseed(n) or math.random()"),
    numbers,
  ],
  "tonumber with a base": [
    [2, 8, 10, 16, 36].map((base) => `tonumber(n, ${base})`).concat("n + 0"),
    [...[2, 8, 10, 16, 36].flatMap((base) => textsIn(base)), ...textsIn(16, "0x"), ...oddTexts, ...numbers],
  ],
  "hexadecimal constants": [["n"], textsIn(16, "0x").map((text) => text.slice(1, -1))],
  "struct.pack": [
    fields.flatMap((field) => [`struct.pack('<${field}', n)`, `struct.pack('>${field}', n)`]),
    [...numbers, ...badArguments],
  ],
  "struct.unpack": [
    fields.flatMap((field) => [..."<>"].map((order) => `struct.unpack('${order}${field}', n:rep(4))`)),
    byteStrings,
  ],
  "struct, sizes and alignment": [
    [
      "struct.size(n)",
      "struct.pack(n, -2, 2^40, '123', 4)",
      "struct.unpack(n, s:rep(9))",
      "struct.unpack(n, s:rep(9), 2)",
    ],
    [...fields, ...layouts, "", "c2147483647", "c2147483647".repeat(3) + "!l", "c2147483648"].map(
      (text) => `'${text}'`,
    ),
  ],
  "struct, offsets and lengths": [
    ["b", "", " ", "!4i", "!l", "s"]
      .map((format) => `struct.unpack('${format}', s:rep(3) .. '\\0', n)`)
      .concat("struct.unpack('dc0', struct.pack('d', n) .. s)"),
    [...numbers, ...badArguments],
  ],
  "cmsgpack.pack": [
    [
      "cmsgpack.pack(n)",
      "cmsgpack.unpack(cmsgpack.pack(n))",
      "cmsgpack.pack({[n] = 1})",
      "cmsgpack.pack({1, [n] = 2})",
    ],
    numbers,
  ],
  "cmsgpack.unpack": [
    [206, 207, 210, 211, 219, 221, 223].map((kind) => `cmsgpack.unpack_one('\\${kind}' .. n)`),
    byteStrings,
  ],
  "cmsgpack, offsets and limits": [
    [
      "cmsgpack.unpack_one(s, n)",
      "cmsgpack.unpack_limit(s, n)",
      "cmsgpack.unpack_limit(s, n, 1)",
      "cmsgpack.unpack_limit(s, 2, n)",
    ],
    [...numbers, ...badArguments],
  ],
  cjson: [
    [
      ...[
        "cjson.encode(n)",
        "cjson.decode(string.format('%.0f', n))",
        "cjson.decode(string.format('0x%x', n))",
      ],
      ...[
        "cjson.encode({[n] = 1})",
        "cjson.encode({1, 2, [n] = 3})",
        "cjson.encode({[n] = 1, [n + 4] = 2, [2] = 3})",
      ],
      ...["encode_number_precision", "encode_max_depth", "decode_max_depth"].map(
        (name) => `cjson.new().${name}(n)`,
      ),
      "cjson.new().encode_sparse_array(true, n, n)",
      "json('encode_number_precision', 3).encode(n)",
      "json('encode_sparse_array', true).encode({[n] = 1})",
    ],
    numbers,
  ],
  bit: [
    [
      ...["tobit", "bnot", "bswap", "tohex"].map((name) => `bit.${name}(n)`),
      ...["band", "bor", "bxor", "lshift", "rshift", "arshift", "rol", "ror"].flatMap((name) => [
        `bit.${name}(n, 5)`,
        `bit.${name}(-5, n)`,
      ]),
      "bit.tobit(n) == -2^31 or bit.tohex(255, n)",
    ],
    numbers,
  ],
  "the table redis": [
    ["redis.setresp(n)", "redis.set_repl(n)", "redis.log(n, '')"].map(
      (call) => `(pcall(function() ${call} end))`,
    ),
    numbers,
  ],
  "integer replies of commands": [
    ["redis.call('SET', 'n', n) and redis.call('INCRBY', 'n', 0)"],
    textsIn(10).filter((text) => BigInt.asIntN(64, BigInt(text.slice(1, -1))) === BigInt(text.slice(1, -1))),
  ],
};

/** Answers with one line for each value: all results of the expression, or its error. */
const scriptFor = (expression, values) => `
  local s = 'abcde'
  local function list() return {'a', 'b', 'c'} end
  local function low(n) n = tonumber(n) or 0 return math.abs(n) < 2^63 and bit.tobit(math.modf(n) % 2^32) or 0 end
  local function changed(change, ...) local t = list() change(t, ...) return t end
  local function json(setting, value) local own = cjson.new() own[setting](value) return own end
  local function shown(value)
    if value ~= value then return 'NaN' end
    if type(value) == 'number' then return string.format('%.17g', value) end
    if type(value) == 'string' then return '"' .. value:gsub('[^ -~]', function(c) return '\\\\' .. c:byte() end) .. '"' end
    if type(value) ~= 'table' then return tostring(value) end
    local parts = {}
    for key, inner in pairs(value) do parts[#parts + 1] = shown(key) .. '=' .. shown(inner) end
    return '{' .. table.concat(parts, ' ') .. '}'
  end
  local lines = {}
  local function note(...) lines[#lines + 1] = select('#', ...) .. shown({...}) end
  local values = {${values.join(", ")}}
  for at = 1, ${values.length} do
    local n = values[at]
    note(pcall(function() return ${expression} end))
  end
  return table.concat(lines, '\\n')`;

withRedis("Lua gives what redis-server gives:", (redis) => {
  const vlot = new InProcessTarget();

  /** The replies of vlot and of redis-server. */
  async function repliesTo(scripts) {
    const calls = scripts.map((script) => ["EVAL", script, "0"]);
    const real = await SocketTarget.connect("redis-server", { path: redis().socketPath });
    const replies = await Promise.all([vlot.exchange(calls), real.exchange(calls)]);
    await real.close();
    return replies;
  }

  test.each(Object.keys(cases))("%s", async (title) => {
    const [expressions, values] = cases[title];
    const [ours, theirs] = await repliesTo(expressions.map((expression) => scriptFor(expression, values)));
    const differences = expressions.flatMap((expression, at) => {
      const [actual, expected] = [ours[at], theirs[at]].map((reply) => reply.split("\r\n")[1].split("\n"));
      expect(expected, theirs[at]).toHaveLength(values.length);
      return values.flatMap((value, line) =>
        actual[line] === expected[line]
          ? []
          : `${expression} for ${value}: ${actual[line]}, not ${expected[line]}`,
      );
    });
    expect(differences).toEqual([]);
  });

  test("numbers in a script's reply", async () => {
    const [ours, theirs] = await repliesTo(
      numbers.flatMap((text) => [`return ${text}`, `return {{${text}}}`]),
    );
    expect(ours).toEqual(theirs);
  });

  test("errors that end a script", async () => {
    const calls = [
      "string.format('%d', {})",
      "('x'):sub({})",
      "struct.pack('L')",
      "struct.unpack('l', '1234')",
    ];
    const [ours, theirs] = await repliesTo(calls.map((call) => `\nlocal result = ${call}`));
    expect(ours).toEqual(theirs);
  });
});
