// Transactions, scripts and pipelines that read some lists and append to some; see checker/list-append.ts.

import type { Random } from "../../../src/base/random.ts";
import { type Answer, describeAnswer } from "../../checker/answer.ts";
import { type AppendInput, checkListAppend } from "../../checker/list-append.ts";
import { unjudged } from "../conversation.ts";
import { Family, type Planned } from "../family.ts";

/** Reads the first ARGV[1] keys, and appends ARGV[2] to the others. */
const script =
  "local seen = {} for at, key in ipairs(KEYS) do " +
  "if at <= tonumber(ARGV[1]) then seen[at] = redis.call('LRANGE', key, 0, -1) else redis.call('RPUSH', key, ARGV[2]) end " +
  "end return seen";

const pipelineMax = 8;

/** Each list is an object. */
export function appendedLists(keys: readonly string[], random: Random): Family<AppendInput> {
  const someKeys = (): readonly string[] => keys.filter(() => random.below(keys.length) < 2);
  /** Of reads, of writes, or of both. */
  const pipeline = (element: string): readonly Planned<AppendInput>[] => {
    const writesIn2 = random.below(3);
    return Array.from({ length: 2 + random.below(pipelineMax - 1) }, (_, at) => {
      const key = keys[random.below(keys.length)]!;
      return random.below(2) < writesIn2 ? appending(key, `${element}/${at}`) : reading(key);
    });
  };
  return new Family<AppendInput>({
    name: "appended lists",
    objects: keys.length,
    judge: (operations) =>
      checkListAppend(
        operations.map(({ input, output, ...times }) => ({
          ...times,
          input,
          output: output === null ? null : itemsOf(output).slice(0, input.read.length).map(elementsOf),
        })),
      ),
    read: (object) => reading(keys[object]!),
    plan(object, element) {
      if (random.below(2) === 0) return appending(keys[object]!, element);
      const input = { read: someKeys(), appended: someKeys(), element };
      const named = [...input.read, ...input.appended];
      return planned(
        ["EVAL", script, String(named.length), ...named, String(input.read.length), element],
        input,
      );
    },
    *converse(_object, element, stepOf) {
      if (random.below(3) > 0) return void (yield pipeline(element).map(stepOf));
      const input = { read: someKeys(), appended: random.below(3) === 0 ? [] : someKeys(), element };
      yield [
        unjudged("MULTI"),
        ...input.read.map((key) => unjudged("LRANGE", key, "0", "-1")),
        ...input.appended.map((key) => unjudged("RPUSH", key, element)),
        stepOf(planned(["EXEC"], input)),
      ];
    },
  });
}

function reading(key: string): Planned<AppendInput> {
  return {
    ...planned(["LRANGE", key, "0", "-1"], { read: [key], appended: [], element: "" }),
    translate: (answer) => ({ kind: "list", items: [answer] }),
  };
}

function appending(key: string, element: string): Planned<AppendInput> {
  return { ...planned(["RPUSH", key, element], { read: [], appended: [key], element }), kinds: ["number"] };
}

function planned(args: readonly string[], input: AppendInput): Planned<AppendInput> {
  return { args, input, isWrite: input.appended.length > 0, kinds: ["list"] };
}

function itemsOf(answer: Answer): readonly Answer[] {
  return answer.kind === "list" ? answer.items : [];
}

function elementsOf(list: Answer): readonly string[] {
  return itemsOf(list).map((item) => (item.kind === "text" ? item.text : describeAnswer(item)));
}
