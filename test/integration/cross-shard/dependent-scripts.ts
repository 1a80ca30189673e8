// Seeded scripts whose key names and loops depend on values, and on KEYS, SCAN and RANDOMKEY.
//
// Redis leaves the replies of those three open, so two servers cannot simply be compared. A script therefore returns those replies with its
// results. The reference server runs it with them in the place of its own, checks that it could have given each, and must end the same.

import { SeededRandom } from "../../../src/base/random.ts";

/** Far more than the rounds that a step may take, so that a round for each key is noticed. */
const keysPerType = 60;

const prelude = `
  local call, given, chosen = redis.call, ARGV[1] and cjson.decode(ARGV[1]), {}
  local function choose(...)
    local reply
    if given then reply = given[#chosen + 1] else reply = call(...) end
    table.insert(chosen, reply)
    return reply
  end
  local function possible(holds, what) if given and not holds() then error('impossible ' .. what, 0) end end
  local function sorted(names) local copy = {unpack(names)} table.sort(copy) return table.concat(copy, ' ') end
  local function keys(pattern)
    local names = choose('KEYS', pattern)
    possible(function() return sorted(names) == sorted(call('KEYS', pattern)) end, 'KEYS')
    return names
  end
  local function draw()
    local name = choose('RANDOMKEY')
    possible(function() return name and call('EXISTS', name) == 1 or not name and call('DBSIZE') == 0 end, 'RANDOMKEY')
    return name
  end
  local function scan(cursor, prefix, ...)
    local step = choose('SCAN', cursor, 'MATCH', prefix .. '*', ...)
    for _, name in ipairs(step[2]) do
      possible(function() return name:sub(1, #prefix) == prefix and call('EXISTS', name) == 1 end, 'SCAN')
    end
    return step[1], step[2]
  end
  local function scanAll(prefix, visit, ...)
    local cursor, names, seen, before = '0', nil, {}, given and call('KEYS', prefix .. '*')
    repeat
      cursor, names = scan(cursor, prefix, ...)
      for _, name in ipairs(names) do if not seen[name] then seen[name] = true visit(name) end end
    until cursor == '0'
    for _, name in ipairs(before or {}) do possible(function() return seen[name] end, 'end of SCAN') end
  end
  local function number(name) return tonumber(call('GET', name) or 1) end
  local results = {}
  local function result(value) table.insert(results, type(value) == 'table' and cjson.encode(value) or tostring(value)) end`;

interface Parts {
  /** A Lua expression for a key of that type: `n` counter, `p` pointer to a pointer, `h` hash, `s` set, `t` text. */
  key(type: string): string;
  type(): string;
  below(limit: number): number;
}

/** Lua statements, and the longest chain in them of reads that each need the one before. A listing is such a read. */
type Step = (parts: Parts) => readonly [chain: number, statements: string];

const steps: readonly Step[] = [
  ({ type }) => [2, `local k = keys('${type()}:*') if #k > 0 then result(call('DEL', k[#k])) end`],
  ({ type }) => [
    2,
    `local k = keys('${type()}:*') if #k > 0 then result(call('TYPE', k[math.ceil(#k / 2)]).ok) end`,
  ],
  () => [2, "local k = keys('n:*') for i = 1, #k, 7 do result(call('INCRBY', k[i], i)) end"],
  () => [3, "local sum = 0 for _, k in ipairs(keys('n:*')) do sum = sum + call('GET', k) end result(sum)"],
  () => [3, "for _, k in ipairs(keys('t:*')) do result(#call('GET', k)) call('RENAME', k, 'old:' .. k) end"],
  ({ type }) => [
    2,
    `for i, k in ipairs(keys('${type()}:[1-3]*')) do result(call('EXPIRE', k, 100000 * i, 'NX')) end`,
  ],
  ({ type }) => [
    2,
    `for _, k in ipairs(keys('${type()}:*')) do result(call('TTL', k) > 0) call('PERSIST', k) end`,
  ],
  () => [3, "for _, k in ipairs(keys('p:*')) do result(call('EXISTS', call('GET', k))) end"],
  () => [2, "local k = draw() result(k and call('TYPE', k).ok)"],
  ({ below }) => [
    2,
    `for i = 1, ${1 + below(30)} do local k = draw() if k then result(call('DEL', k)) end end`,
  ],
  () => [3, "local k = draw() if k and call('TYPE', k).ok == 'string' then result(call('STRLEN', k)) end"],
  () => [3, "while call('DBSIZE') > 250 do call('UNLINK', draw()) end result(call('DBSIZE'))"],
  ({ type, below }) => [
    2,
    `local _, k = scan('0', '${type()}:', 'COUNT', ${1 + below(20)}) if #k > 0 then result(call('DEL', k[#k])) end`,
  ],
  ({ type, below }) => [
    2,
    `scanAll('${type()}:', function(k) result(call('DEL', k)) end, 'COUNT', ${1 + below(20)})`,
  ],
  () => [3, "scanAll('h:', function(k) result(call('HINCRBY', k, 'f', 1)) end, 'TYPE', 'hash')"],
  ({ below }) => [
    3,
    `call('SET', 't:new${below(9)}', 'x') scanAll('t:', function(k) result(call('APPEND', k, 'y')) end)`,
  ],
  ({ key }) => [
    1,
    `local n, t = call('SCARD', ${key("s")}), 0 while t < 100 do t = t + math.max(n, 1) end result(t)`,
  ],
  ({ key }) => [2, `for i = 1, number(${key("n")}) % 40 do result(call('HGET', 'h:' .. i, 'f')) end`],
  ({ key }) => [
    2,
    `local m = call('SMEMBERS', ${key("s")}) table.sort(m) for _, i in ipairs(m) do result(call('INCR', 'n:' .. i)) end`,
  ],
  ({ key, below }) => {
    const length = 1 + below(5);
    return [
      length,
      `local k = ${key("p")} for i = 1, ${length} do k = call('GET', k) or 'p:0' end result(k)`,
    ];
  },
  ({ key }) => [
    2,
    `if number(${key("n")}) % 2 == 0 then result(#keys('s:*')) else result(call('SET', ${key("t")}, 'odd', 'KEEPTTL').ok) end`,
  ],
  ({ key }) => [1, `local k = ${key("t")} call('DEL', k) result(call('APPEND', k, 'anew'))`],
  ({ key }) => [2, `result(call('SORT', ${key("s")}, 'GET', 'h:*->f', 'GET', 'n:*'))`],
];

export interface DependentScript {
  readonly args: readonly string[];
  /** The statements that were drawn. */
  readonly shown: string;
  /** How often it may be rolled back. */
  readonly rollbacksMax: number;
}

export class DependentScripts {
  readonly #random: SeededRandom;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
  }

  /** The commands that store all keys. */
  filling(): (readonly string[])[] {
    const below = (limit: number): string => String(this.#random.below(limit));
    return Array.from({ length: keysPerType }, (_, at) => [
      ["MSET", `n:${at}`, below(1000), `p:${at}`, `p:${below(keysPerType)}`, `t:${at}`, "x".repeat(at * 500)],
      ["HSET", `h:${at}`, "f", below(1000)],
      ["SADD", `s:${at}`, below(keysPerType), below(keysPerType)],
    ]).flat();
  }

  next(): DependentScript {
    const below = (limit: number): number => this.#random.below(limit);
    const type = (): string => "nphst"[below(5)]!;
    const declared: string[] = [];
    const key = (wanted: string): string => {
      const name = `${wanted}:${below(keysPerType)}`;
      return below(3) === 0 ? `KEYS[${declared.push(name)}]` : `'${name}'`;
    };
    const picked = Array.from({ length: 1 + below(3) }, () =>
      steps[below(steps.length)]!({ key, type, below }),
    );
    const shown = picked.map(([, statements]) => `do ${statements} end`).join("\n");
    const body = `${prelude}
      local _, problem = pcall(function() ${shown} end)
      return {cjson.encode(chosen), cjson.encode(results), problem and tostring(problem) or ''}`;
    // The first attempt is on one shard, and large values may take one more to be measured.
    const rollbacksMax = picked.reduce((sum, [chain]) => sum + chain, 2);
    return { args: ["EVAL", body, String(declared.length), ...declared], shown, rollbacksMax };
  }
}

/** The call for the reference server, which must give the same `reply`. */
export function replayOf({ args }: DependentScript, [chosen = ""]: readonly string[]): readonly string[] {
  return [...args, chosen];
}

/** A script that returns all keys with their contents, and whether they have a TTL. */
export function contentsCall(): readonly string[] {
  const body = `
    local names, all = redis.call('KEYS', '*'), {}
    table.sort(names)
    for _, name in ipairs(names) do
      local type = redis.call('TYPE', name).ok
      local value = type == 'string' and {redis.sha1hex(redis.call('GET', name))} or redis.call(type == 'hash' and 'HGETALL' or 'SMEMBERS', name)
      table.sort(value)
      table.insert(all, name .. ' ' .. table.concat(value, ',') .. ' ' .. tostring(redis.call('TTL', name) > 0))
    end
    return all`;
  return ["EVAL", body, "0"];
}
