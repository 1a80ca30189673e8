// A large document that forks share. SEED=n takes other commands.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { freeValue } from "../../../src/values/pages/forkable.ts";
import { InProcessTarget } from "../../differential/targets/in-process-target.ts";
import { jsonEpisode } from "../../releases/json-calls.ts";
import { sized } from "../../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 1);
const padding = JSON.stringify("x".repeat(9000));

const documentIn = (target) => target.keyspace.db(0).peek("j")?.value;

test(`random commands leave forks as they were, and have the results that they have without forks (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  let changedCount = 0;
  for (let left = sized({ quick: 80, long: 800 }); left > 0; left--) {
    const [forked, plain] = [new InProcessTarget(), new InProcessTarget()];
    const both = (args) => expect([args, forked.run(args)]).toEqual([args, plain.run(args)]);
    const forks = [];
    for (const args of jsonEpisode(random).calls) {
      // Only a large document shares its tree.
      both(["JSON.SET", "j", "$.padding", padding, "NX"]);
      const document = documentIn(forked);
      if (document?.type === "rejson-rl" && random.below(3) === 0)
        forks.push({ fork: document.fork(), text: document.text });
      if (forks.length > random.below(8)) freeValue(forks.splice(random.below(forks.length), 1)[0].fork);
      const before = forked.run(["JSON.GET", "j"]);
      const isShared = document?.isShared === true;
      both(args);
      both(["JSON.GET", "j"]);
      both(["MEMORY", "USAGE", "j"]);
      if (isShared && forked.run(["JSON.GET", "j"]) !== before) changedCount++;
      for (const { fork, text } of forks) expect([args, fork.text]).toEqual([args, text]);
    }
  }
  expect(changedCount).toBeGreaterThan(80);
});

test("a patch and a failed JSON.MSET leave a fork as it was", () => {
  const target = new InProcessTarget();
  const text = `{"a":{"b":{"c":1}},"padding":${padding}}`;
  target.run(["JSON.SET", "j", "$", text]);
  const fork = documentIn(target).fork();
  expect(target.run(["JSON.MSET", "j", "$.a.b.c", "2", "none", "$.a", "3"])).toStartWith("-ERR");
  expect(documentIn(target).text).toBe(text);
  const second = documentIn(target).fork();
  target.run(["JSON.MERGE", "j", "$", '{"a":{"b":{"c":4}}}']);
  expect([fork.text, second.text, documentIn(target).text]).toEqual([text, text, text.replace("1", "4")]);
});

test("a change copies only the containers on its path, and those once", () => {
  const target = new InProcessTarget();
  const records = Array.from({ length: 500 }, (_, id) => ({ id, tags: ["a"] }));
  target.run(["JSON.SET", "j", "$", JSON.stringify(records)]);
  const fork = documentIn(target).fork();
  const copied = () => documentIn(target).root.filter((record, at) => record !== fork.root[at]);
  expect(target.run(["JSON.ARRINSERT", "j", "$[*].tags", "9", "1"])).toStartWith("-ERR");
  expect(copied()).toEqual([]);
  target.run(["JSON.NUMINCRBY", "j", "$[7].id", "1"]);
  const [record] = copied();
  expect(record.get("tags")).toBe(fork.root[7].get("tags"));
  target.run(["JSON.ARRAPPEND", "j", "$[7].tags", "1"]);
  expect(copied().map((each) => each === record)).toEqual([true]);
  expect(fork.text).toBe(JSON.stringify(records));
});
