// Seeded scripts and transactions that build key names from data, write before they read, fail half-way, publish, and use all keys.

import { SeededRandom } from "../../../src/base/random.ts";

const keysPerType = 9;

/** Lua expressions, which `key(type)` and `text()` fill in. A type is the first letter of its keys. */
const steps = [
  ({ key }) => `call('INCRBY', ${key("n")}, 7)`,
  ({ key }) => `call('INCR', ${key("n")})`,
  ({ key }) => `call('GET', ${key("n")})`,
  ({ key, text }) => `call('SET', ${key("s")}, ${text()})`,
  ({ key, text }) => `call('APPEND', ${key("s")}, ${text()})`,
  ({ key }) => `call('MGET', ${key("s")}, ${key("s")}, ${key("n")})`,
  ({ key, text }) => `call('RPUSH', ${key("l")}, ${text()}, ${text()})`,
  ({ key }) => `call('LPOP', ${key("l")})`,
  ({ key }) => `call('LMOVE', ${key("l")}, ${key("l")}, 'LEFT', 'RIGHT')`,
  ({ key }) => `call('SORT', ${key("l")}, 'ALPHA', 'GET', 's:*')`,
  ({ key, text }) => `call('HINCRBY', ${key("h")}, ${text()}, 2)`,
  ({ key, text }) => `call('ZINCRBY', ${key("z")}, 3, ${text()})`,
  ({ key }) => `call('ZPOPMIN', ${key("z")})`,
  ({ key }) => `call('ZUNIONSTORE', ${key("z")}, 2, ${key("z")}, ${key("z")}, 'AGGREGATE', 'MAX')`,
  ({ key, type }) => `call('DEL', ${key(type())})`,
  ({ key, type }) => `call('EXPIRE', ${key(type())}, 100000)`,
  ({ key, type }) => `call('PERSIST', ${key(type())})`,
  ({ key }) => `type(redis.pcall('RENAME', ${key("s")}, ${key("s")}))`,
  ({ text }) => `call('PUBLISH', 'news', ${text()})`,
  ({ type }) => `sorted(call('KEYS', '${type()}:[0-4]'))`,
  ({ type }) => `scanned('${type()}:*')`,
  ({ type }) => `call('DEL', 'none', unpack(sorted(call('KEYS', '${type()}:[78]'))))`,
  () => "call('DBSIZE')",
  ({ key, text }) => `call('LLEN', ${key("l")}) % 2 == 0 and call('SET', ${key("s")}, ${text()})`,
];
const rareSteps = [
  () => "error({err = 'ERR on purpose'})",
  ({ key }) => `call('HSET', ${key("l")}, 'wrong')`,
  () => "call('SELECT', 1)",
  ({ key }) => `call('LLEN', ${key("l")}) == 1 and call('FLUSHDB')`,
];

const prelude = `
  local call = redis.call
  local function sorted(names) table.sort(names) return names end
  local function scanned(pattern)
    local cursor, seen, names = '0', {}, {}
    repeat
      local step = call('SCAN', cursor, 'MATCH', pattern, 'COUNT', 20)
      cursor = step[1]
      for _, name in ipairs(step[2]) do
        if not seen[name] then seen[name] = true table.insert(names, name) end
      end
    until cursor == '0'
    return sorted(names)
  end`;

export class RandomScripts {
  #random;
  #libraryCount = 0;

  constructor(seed) {
    this.#random = new SeededRandom(seed);
  }

  /** The commands of one script, function or transaction. */
  next() {
    const random = this.#random;
    const kind = random.below(8);
    if (kind < 4) return [this.#script()];
    if (kind === 4) {
      const [, body, ...keys] = this.#script();
      const name = `f${this.#libraryCount++}`;
      const library = `#!lua name=${name}\nredis.register_function('${name}', function(KEYS) ${body} end)`;
      return [
        ["FUNCTION", "LOAD", library],
        ["FCALL", name, ...keys],
      ];
    }
    const calls = Array.from({ length: 1 + random.below(4) }, () => this.#queued());
    return [["MULTI"], ...calls, ["EXEC"]];
  }

  #queued() {
    const plain = [
      () => ["INCR", this.#name("n")],
      () => ["RPUSH", this.#name("l"), this.#text()],
      () => ["LMOVE", this.#name("l"), this.#name("l"), "LEFT", "LEFT"],
      () => ["SORT", this.#name("l"), "ALPHA", "GET", "n:*"],
      () => ["DBSIZE"],
    ];
    return this.#random.below(3) === 0 ? this.#pick(plain)() : this.#script();
  }

  #script() {
    const random = this.#random;
    const type = () => this.#pick("nslhz");
    const declared = Array.from({ length: random.below(3) }, () => this.#name(type()));
    const key = (wanted) => {
      const at = declared.findIndex((name) => name.startsWith(wanted));
      if (at >= 0 && random.below(4) > 0) return `KEYS[${at + 1}]`;
      if (random.below(2) === 0) return `'${this.#name(wanted)}'`;
      return `'${wanted}:' .. (call('GET', '${this.#name("n")}') or 0) % ${keysPerType}`;
    };
    const parts = { key, type, text: () => `'${this.#text()}'` };
    const lines = Array.from(
      { length: 1 + random.below(5) },
      (_, at) => `results[${at + 1}] = ${this.#pick(random.below(15) === 0 ? rareSteps : steps)(parts)}`,
    );
    const body = [prelude, "local results = {}", ...lines, "return results"].join("\n");
    return ["EVAL", body, String(declared.length), ...declared];
  }

  #name(type) {
    return `${type}:${this.#random.below(keysPerType)}`;
  }

  #text() {
    return String(this.#random.below(keysPerType));
  }

  #pick(items) {
    return items[this.#random.below(items.length)];
  }
}
