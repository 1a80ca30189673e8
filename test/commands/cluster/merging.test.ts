// Who joins whom when two clusters meet, and what is said when they cannot. Whole histories are in test/shard-state/random-merges.test.ts.

import { expect, test } from "bun:test";
import { type Party, mergeClusters } from "../../../src/commands/cluster/merging.ts";
import { errors } from "../../../src/resp/errors.ts";
import type { ReplyValue } from "../../../src/resp/reply-parser.ts";
import { shardErrors } from "../../../src/resp/shard-errors.ts";

const said: string[] = [];

/** A cluster called `id` that owns slots from `first` to `last`, and answers OK but for the words of `answers`. */
function party(
  id: string,
  [first, last]: readonly [first: number, last: number],
  traits: Partial<Party> & { readonly answers?: Readonly<Record<string, ReplyValue>> } = {},
): Party {
  const { answers = {}, ...rest } = traits;
  const nodes = [{ id: 1, address: `${id}:1`, tlsPort: 0 }];
  return {
    shardedClusterId: id,
    isFree: false,
    isNewcomer: false,
    isAlone: true,
    bootstrapNodes: nodes,
    gossip: { id, asOf: 1, nodes, slots: first > last ? [] : [{ first, last, epoch: 1 }] },
    write: ([word = "", ...args], done) => {
      said.push(`${id} ${word} ${args.slice(0, 3).join(" ")}`);
      done(answers[word] ?? { kind: "simple", text: "OK" });
    },
    ...rest,
  };
}

function outcomeOf(asked: Party, other: Party): string | null | undefined {
  said.length = 0;
  let outcome: string | null | undefined;
  const askNode = (): void => void said.push("another node");
  mergeClusters({ asked, other, askNode }, (error) => (outcome = error));
  return outcome;
}

const own: ReplyValue = { kind: "bulk", text: "0-9" };

test("the same cluster joins the other, whichever is asked", () => {
  const [one, two] = [party("a", [10, 19]), party("b", [0, 9], { answers: { pledge: own } })];
  const words = ["b pledge b a", "a grant a 0-9 b", "b enter b a 0-9"];
  expect(outcomeOf(one, two)).toBeNull();
  expect(said).toEqual(words);
  expect(outcomeOf(two, one)).toBeNull();
  expect(said).toEqual(words);
});

test("who has neither slots nor keys joins whoever has", () => {
  const free = party("a", [1, 0], { isFree: true });
  expect(outcomeOf(party("b", [0, 9]), free)).toBeNull();
  expect(said).toEqual(["a join b b 1", "b found a 1 1/0/a:1"]);
});

test("a cluster that got slots after its introduction may try again", () => {
  const late: ReplyValue = { kind: "error", text: shardErrors.shardNotEmpty };
  const free = party("a", [1, 0], { isFree: true, answers: { join: late } });
  expect(outcomeOf(free, party("b", [0, 9]))).toBe(shardErrors.introductionOld);
});

test("a slot with two owners, or others that depend on both, keep clusters apart", () => {
  expect(outcomeOf(party("a", [0, 9]), party("b", [9, 20]))).toBe(shardErrors.slotOfBoth(9));
  const several = { isAlone: false } as const;
  expect(outcomeOf(party("a", [0, 9], several), party("b", [10, 20], several))).toBe(
    shardErrors.bothAreSharded,
  );
  expect(said).toEqual([]);
});

test("a promise is taken back when the other side refuses for good, and only then", () => {
  const refusing = (text: string): Party =>
    party("a", [10, 99], { answers: { grant: { kind: "error", text } } });
  const joiner = party("b", [0, 9], { answers: { pledge: own } });
  expect(outcomeOf(joiner, refusing(shardErrors.slotBusy(3)))).toBe(shardErrors.slotBusy(3));
  expect(said.at(-1)).toBe("b withdraw b");
  expect(outcomeOf(joiner, refusing(errors.syntax))).toBe(shardErrors.otherTooOld);
  expect(outcomeOf(joiner, refusing(errors.clusterDown))).toBe(errors.clusterDown);
  expect(said.at(-1)).toBe("a grant a 0-9 b");
});
