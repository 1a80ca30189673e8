// Seeded schedules for several connections. Each step is one pipeline of one connection, so another connection can act between a WATCH
// and its EXEC, or while a command blocks. There are few keys, and they are often created and deleted.

import { SeededRandom } from "../../../src/base/random.ts";

export const connectionCount = 4;
/** This connection is logged in as `restrictedUser`, whose rules the others change. */
export const restrictedConnection = 3;
export const restrictedUser = ["app", "app-secret"];

// Each list has keys on different shards when three shards share the slots evenly.
const strings = ["s:a", "s:c", "s:d"];
const lists = ["l:a", "l:b"];
const sortedSets = ["z:a", "z:b"];
export const allKeys = [...strings, ...lists, ...sortedSets];

/** Its commands have no keys. On several shards it may be refused. */
export const countingScript = "return #redis.call('KEYS', '*') + redis.call('DBSIZE')";
const appendingScript = "return redis.call('APPEND', KEYS[1], ARGV[1])";
const appendingSha = new Bun.CryptoHasher("sha1").update(appendingScript).digest("hex");
const transientScript = "for _, key in ipairs(KEYS) do redis.call('SET', key, 1) redis.call('DEL', key) end";

export const setupCommands = [
  ["FLUSHALL"],
  ["FUNCTION", "FLUSH"],
  ["SCRIPT", "FLUSH"],
  ["ACL", "SETUSER", restrictedUser[0], "resetpass", `>${restrictedUser[1]}`, "on", "~*", "&*", "+@all"],
];

export class Schedule {
  #random;
  #isMigrating;
  #serial = 0;
  /** The keys that each connection watches. */
  #watched = Array.from({ length: connectionCount }, () => []);

  /** While slots migrate there is no WATCH, which fails then, and nothing blocks, because a blocked client starts over on the new shard. */
  constructor(seed, { isMigrating = false } = {}) {
    this.#random = new SeededRandom(seed);
    this.#isMigrating = isMigrating;
  }

  /** A step of one of the `free` connections. A command that may block is the last of its step, and never blocks the last free one. */
  next(free) {
    const connection = this.#pick(free);
    const mayAdminister = connection !== restrictedConnection;
    const kinds = [
      [6, () => this.#some(5, () => this.#command())],
      [3, () => this.#transient()],
      [this.#isMigrating ? 0 : 4, () => this.#watch(connection)],
      [this.#watched[connection].length > 0 ? 8 : 3, () => this.#transaction(connection)],
      [
        free.length > 2 && !this.#isMigrating ? 2 : 0,
        () => [...this.#some(2, () => this.#command()), this.#blocking()],
      ],
      [mayAdminister ? 2 : 0, () => this.#libraryChange()],
      [mayAdminister ? 1 : 0, () => this.#scriptChange()],
      [mayAdminister ? 1 : 0, () => [this.#ruleChange()]],
    ];
    let left = this.#random.below(kinds.reduce((sum, [weight]) => sum + weight, 0));
    const [, make] = kinds.find(([weight]) => (left -= weight) < 0);
    return { connection, commands: make() };
  }

  #command() {
    const [string, list, sortedSet] = [strings, lists, sortedSets].map((keys) => this.#pick(keys));
    const value = `v${this.#serial++}`;
    return this.#pick([
      ["SET", string, value],
      ["GET", string],
      ["GETDEL", string],
      ["MGET", ...strings],
      ["MSET", string, value, this.#pick(strings), value],
      ["RENAME", string, this.#pick(strings)],
      ["DEL", string, list, sortedSet],
      ["EXISTS", ...allKeys],
      ["RPUSH", list, value],
      ["LPUSH", list, value],
      ["LPOP", list],
      ["LLEN", list],
      ["LMPOP", "2", ...lists, "LEFT"],
      ["ZADD", sortedSet, String(this.#serial), value],
      ["ZPOPMIN", sortedSet],
      ["ZCARD", sortedSet],
      ["INCR", list],
      ["EVAL", appendingScript, "1", string, "x"],
      ["EVALSHA", appendingSha, "1", string, "y"],
      ["FCALL", "version", "1", string],
      ["DBSIZE"],
    ]);
  }

  /** Leaves a key missing after it has existed; mostly one that somebody watches. */
  #transient() {
    const key = this.#pick([...this.#watched.flat(), this.#pick(allKeys)]);
    const create = ["SET", key, "1"];
    return this.#pick([
      [create, ["DEL", key]],
      [create, ["PEXPIREAT", key, "1"]],
      [create, ["RENAME", key, "other"], ["DEL", "other"]],
      [create, ["MOVE", key, "1"], ["SELECT", "1"], ["DEL", key], ["SELECT", "0"]],
      [create, ["FLUSHDB"]],
      [["EVAL", transientScript, "2", key, "other"]],
      [["EVAL", countingScript, "0"]],
      // Neither concerns a watched key that is missing.
      [
        ["SET", "other", "1"],
        ["DEL", "other"],
      ],
      [["SET", "other", "1"], ["FLUSHDB"]],
    ]);
  }

  #watch(connection) {
    const keys = this.#some(2, () => this.#pick(allKeys));
    this.#watched[connection].push(...keys);
    return [["WATCH", ...keys], ...this.#some(2, () => ["EXISTS", this.#pick(keys)])];
  }

  #transaction(connection) {
    this.#watched[connection] = [];
    // A transaction in which values travel between shards refuses commands on all keys.
    const commands = this.#some(3, () => this.#command()).filter(([name]) => name !== "DBSIZE");
    return [["MULTI"], ...commands, [this.#random.below(10) === 0 ? "DISCARD" : "EXEC"], this.#command()];
  }

  #blocking() {
    return this.#pick([
      ["BLPOP", this.#pick(lists), "0"],
      ["BZPOPMIN", this.#pick(sortedSets), "0"],
    ]);
  }

  #libraryChange() {
    const code = `#!lua name=library\nredis.register_function('version', function() return ${this.#serial++} end)`;
    const load = ["FUNCTION", "LOAD", "REPLACE", code];
    const change = this.#pick([load, load, load, ["FUNCTION", "DELETE", "library"], ["FUNCTION", "FLUSH"]]);
    const calls = strings.map((key) => ["FCALL", "version", "1", key]);
    return this.#random.below(4) === 0 ? [["MULTI"], change, ...calls, ["EXEC"]] : [change, ...calls];
  }

  #scriptChange() {
    const change = this.#pick([
      ["SCRIPT", "LOAD", appendingScript],
      ["SCRIPT", "FLUSH"],
    ]);
    return [change, ...strings.map((key) => ["EVALSHA", appendingSha, "1", key, "z"])];
  }

  #ruleChange() {
    const rules = this.#pick([["allkeys", "+@all"], ["resetkeys", "~s:*", "~l:a"], ["-@write"], ["-get"]]);
    return ["ACL", "SETUSER", restrictedUser[0], ...rules];
  }

  /** From 1 to `countMax` items. */
  #some(countMax, make) {
    return Array.from({ length: 1 + this.#random.below(countMax) }, make);
  }

  #pick(items) {
    return items[this.#random.below(items.length)];
  }
}
