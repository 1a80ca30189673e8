// Scripts of commands and the replies they must get, one line each:
//
//     HSET h a 1 b 2
//       :2
//     HGETALL h
//       *4 "a" "1" "b" "2"          over RESP2, and below it over RESP3 where that is another
//       %2 "a" "1" "b" "2"
//
// A command is split and unquoted as redis-cli does it. Lines that begin with `#` are comments.

import { splitArguments } from "../../src/base/split-arguments.ts";
import { quoted } from "../commands/reply-recorder.ts";
import { bulkOf, elementsOf } from "./comparison/reply-text.ts";
import type { Args, Target } from "./targets/target.ts";

/** A target for each protocol, both without any data. */
export interface ScriptTargets {
  readonly resp2: Target;
  readonly resp3: Target;
}

/** `script` with the replies of the targets in the place of its own. */
export async function replay(script: string, targets: ScriptTargets): Promise<string> {
  await targets.resp2.exchange([["HELLO", "2"], ["FLUSHDB"]]);
  await targets.resp3.exchange([["HELLO", "3"], ["FLUSHDB"]]);
  const result: string[] = [];
  for (const line of script.split("\n")) {
    if (line.startsWith("  ")) continue;
    result.push(line);
    if (line.trim() === "" || line.startsWith("#")) continue;
    const args = splitArguments(line);
    if (args === null || args.length === 0) throw new Error(`quotes that do not close: ${line}`);
    const replies = await repliesTo(args, targets);
    result.push(...replies.map((reply) => `  ${reply}`));
  }
  return result.join("\n");
}

/** One line over RESP2, and one over RESP3 unless it is the same. */
async function repliesTo(args: Args, { resp2, resp3 }: ScriptTargets): Promise<string[]> {
  const [[first = ""], [second = ""]] = await Promise.all([resp2.exchange([args]), resp3.exchange([args])]);
  const lines = [lineOf(first), lineOf(second)];
  return lines[0] === lines[1] ? lines.slice(0, 1) : lines;
}

/** A whole reply in one line: bulk strings in quotes, elements behind the head of what holds them. */
function lineOf(reply: string): string {
  const bulk = bulkOf(reply);
  if (bulk !== null) return quoted(bulk);
  const head = reply.slice(0, reply.indexOf("\r\n"));
  const elements = elementsOf(reply);
  if (elements === null || elements.length === 0) return head;
  const inner = elements.map((element) => {
    const line = lineOf(element);
    return (elementsOf(element)?.length ?? 0) > 0 ? `[${line}]` : line;
  });
  return [head, ...inner].join(" ");
}
