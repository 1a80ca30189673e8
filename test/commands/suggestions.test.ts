// The suggestion commands. The expected replies follow RediSearch's formulas: no server with the module is compared.

import { expect, test } from "bun:test";
import { Budget } from "../../src/base/budget.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { elementCommands } from "../../src/engine/effects/rebuilding.ts";
import { completionsOf } from "../../src/values/suggestions/completion.ts";
import { SuggestionDictionary } from "../../src/values/suggestions/dictionary.ts";
import { replay } from "../differential/reply-script.ts";
import { InProcessTarget } from "../differential/targets/in-process-target.ts";
import { CommandHarness } from "./harness.ts";

const seed = Number(process.env["SEED"] ?? 1);
const utf8 = (text) => Buffer.from(text).toString("latin1");

test("commands answer as in suggestion-replies.txt", async () => {
  const script = await Bun.file(`${import.meta.dir}/suggestion-replies.txt`).text();
  expect(await replay(script, { resp2: new InProcessTarget(), resp3: new InProcessTarget() })).toBe(script);
});

function distance(one, other) {
  if (one === "" || other === "") return one.length + other.length;
  const [rest, otherRest] = [one.slice(1), other.slice(1)];
  if (one[0] === other[0]) return distance(rest, otherRest);
  return 1 + Math.min(distance(rest, other), distance(one, otherRest), distance(rest, otherRest));
}

/** Ranks every text of `scores`, which are in the order of adding. */
function scanned(scores, prefix, editsMax) {
  const wanted = prefix.toLowerCase();
  const half = Math.ceil(wanted.length / 2);
  return [...scores]
    .flatMap(([text, score]) => {
      const starts = [-1, 0, 1].map((more) => text.toLowerCase().slice(0, Math.max(0, wanted.length + more)));
      const edits = Math.min(...starts.map((start) => distance(start, wanted)));
      if (edits > editsMax) return [];
      const isExact = text.length === wanted.length && text.startsWith(wanted.slice(0, half));
      const weighted = Math.fround((isExact ? 2 ** 31 : score) * Math.exp(-2 * edits));
      return [
        [utf8(text), Math.fround(weighted / Math.sqrt(1 + Math.abs(text.length - utf8(prefix).length)))],
      ];
    })
    .sort(([, one], [, other]) => other - one);
}

test(`after random changes, completions are those of a scan (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const word = (length) => Array.from({ length }, () => "abAéèÉ日"[random.below(7)]).join("");
  const dictionary = new SuggestionDictionary();
  const scores = new Map();
  for (let step = 0; step < 500; step++) {
    const text = word(1 + random.below(4));
    const score = random.below(6) - 1;
    if (random.below(3) === 0) expect(dictionary.delete(utf8(text))).toBe(scores.delete(text));
    else {
      dictionary.set(utf8(text), score, "");
      scores.set(text, score);
    }
    expect(dictionary.size).toBe(scores.size);
    if (dictionary.size === 0) continue;
    const [prefix, editsMax, count] = [word(random.below(4)), random.below(2), 1 + random.below(12)];
    const found = completionsOf(dictionary.root, { prefix: utf8(prefix), editsMax, count }, new Budget());
    expect(found.map(({ rank, suggestion }) => [suggestion.text, rank])).toEqual(
      scanned(scores, prefix, editsMax).slice(0, count),
    );
  }
});

test("a short prefix visits few of many suggestions, also if their scores are equal", () => {
  const dictionary = new SuggestionDictionary();
  for (let at = 10_000; at < 20_000; at++) dictionary.set(`w${at}`, 1, "");
  const budget = new Budget();
  const found = completionsOf(dictionary.root, { prefix: "w", editsMax: 1, count: 2 }, budget);
  expect(found.map(({ suggestion }) => suggestion.text)).toEqual(["w10000", "w10001"]);
  expect(budget.spentSteps).toBeLessThan(3000);
});

test("COPY, RESTORE and the rebuilding commands keep scores, payloads and the order of equal ranks", () => {
  const h = new CommandHarness();
  for (const rest of ["xz 1 PAYLOAD p", "xa 1", "xm 0.1", "x0 2", "x0 -2 INCR"]) h.run(`FT.SUGADD k ${rest}`);
  const listed = (key) => h.run(`FT.SUGGET ${key} x WITHSCORES WITHPAYLOADS`);
  const before = listed("k");
  expect(before).toMatch(/xz[^]*xa[^]*xm[^]*x0/);
  h.run("COPY k copy");
  h.runArgs(["RESTORE", "restored", "0", h.replyTo(["DUMP", "k"]).text]);
  for (const args of elementCommands("built", h.keyspace.db(0).peek("k").value, 15)) h.runArgs(args);
  h.run("FT.SUGDEL k xa");
  for (const key of ["copy", "restored", "built"]) expect(listed(key)).toBe(before);
});

test("texts and prefixes have RediSearch's limits", () => {
  const target = new InProcessTarget();
  const sizes = [255, 256].map((length) => target.run(["FT.SUGADD", "k", utf8("é".repeat(length)), "1"]));
  expect(sizes).toEqual([":1\r\n", ":1\r\n"]);
  const replies = [99, 100, 200].map((length) => target.run(["FT.SUGGET", "k", "a".repeat(length)]));
  expect(replies).toEqual(["*0\r\n", "-Invalid query\r\n", "-Invalid query length\r\n"]);
});
