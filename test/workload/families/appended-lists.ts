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

/** Reads the list ARGV[1], which it does not declare, and appends ARGV[2] to its key. */
const reachingScript =
  "local seen = redis.call('LRANGE', ARGV[1], 0, -1) redis.call('RPUSH', KEYS[1], ARGV[2]) return {seen}";
/** Scripts share a transaction only in a long pipeline. */
const scriptsMin = 24;

/** Each list is an object. With `pipelinesScripts`, the conversations are long pipelines of scripts with one key each. */
export function appendedLists(
  keys: readonly string[],
  random: Random,
  pipelinesScripts = false,
): Family<AppendInput> {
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
      if (pipelinesScripts) return void (yield scriptPipeline(keys, element, random).map(stepOf));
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

/** Some only read. In the others, a few commands are plain, and a script may use a list that it does not declare. */
function scriptPipeline(keys: readonly string[], token: string, random: Random): Planned<AppendInput>[] {
  const anyKey = (): string => keys[random.below(keys.length)]!;
  const onlyReads = random.below(4) === 0;
  return Array.from({ length: scriptsMin + random.below(scriptsMin) }, (_, at) => {
    const [key, element] = [keys[at % keys.length]!, `${token}/${at}`];
    const draw = onlyReads ? random.below(10) : random.below(60);
    if (draw === 0) return reading(key);
    if (draw < 10)
      return planned(["EVAL_RO", script, "1", key, "1"], { read: [key], appended: [], element: "" });
    if (draw < 14) return appending(key, element);
    if (draw < 59)
      return planned(["EVAL", script, "1", key, "0", element], { read: [], appended: [key], element });
    // With a text of its own, the node does not know that it has to run alone.
    const other = anyKey();
    const args = ["EVAL", `${reachingScript} -- ${element}`, "1", key, other, element];
    return planned(args, { read: [other], appended: [key], element });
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
