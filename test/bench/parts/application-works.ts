// The loads of the section `applications`. Each has a database of its own.

import { smallValues, workOf } from "./works.ts";

export const limiterScript = `
  local count = redis.call('INCR', KEYS[1])
  if count == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
  return {count, redis.call('PTTL', KEYS[1])}`;

const limiter = [
  "EVALSHA",
  new Bun.CryptoHasher("sha1").update(limiterScript).digest("hex"),
  "1",
  "limit:__rand_int__",
  "60000",
];
const busy = { clients: 50, pipeline: 16, ...smallValues };

export const applicationWorks = [
  workOf("set", 50, 16),
  workOf("set", 50, 1),
  workOf("set", 1, 1),
  workOf("get", 50, 16),
  workOf("get", 50, 1),
  { name: "HSET, pipeline 16", load: { ...busy, test: "hset", db: 1 } },
  { name: "ZADD, pipeline 16", load: { ...busy, test: "zadd", db: 2 } },
  {
    name: "XADD, pipeline 16",
    load: {
      ...busy,
      test: "xadd",
      db: 3,
      command: ["XADD", "stream", "MAXLEN", "~", "100000", "*", "field", "x".repeat(busy.valueBytes)],
    },
  },
  { name: "rate limiter script, pipeline 16", load: { ...busy, test: "evalsha", db: 4, command: limiter } },
  { name: "rate limiter script", load: { ...busy, pipeline: 1, test: "evalsha", db: 4, command: limiter } },
  {
    name: "SET of 64 kB, 10 clients",
    load: { test: "set", clients: 10, pipeline: 1, valueBytes: 65_536, keys: 500, db: 5 },
  },
];

export const restrictedWork = {
  name: "SET by a user with -@dangerous, pipeline 16",
  load: { ...busy, test: "set", user: "app" },
};

/** They are not in the geometric mean. */
export const otherWorks = [
  restrictedWork,
  { name: "MULTI of three commands, pipeline 16", load: { ...busy, test: "multi" } },
  { name: "BullMQ, jobs added", load: { ...busy, pipeline: 1, test: "bullmq-add", db: 6 } },
  { name: "BullMQ, jobs processed", load: { ...busy, pipeline: 1, test: "bullmq-process", db: 6 } },
];
