// The blocks of the manual that are marked `console`: their commands, and whether a real output is the one that they show.

import type { CodeBlock } from "./pages.ts";

export interface Example {
  readonly command: string;
  readonly shown: readonly string[];
}

/** Words of an output that a reader copies into later commands: tokens, keys, node ids, and the time of a logged command. */
const copied =
  /vlot_(?:cluster|gateway)_\S+|^[0-9a-f]{8}(?:[0-9a-f]{56}|\.\.\.)$|(?<=REMOVE )\d+|^\d+(?= +\S+:\d+ )|\S+Z(?= db\d)/g;

/** A command whose output has such a line exits with status 1. */
const problem = /^(\(error\)|DOWN|RISK|vlot \w+:) /;

/** A command prints such a line only if a step takes long, as it does on a busy machine. */
const progress = /^Waiting for .+?: /;

/** A command has one line, or a here-document that ends with END. */
export function examplesIn({ lines }: CodeBlock): readonly Example[] {
  const texts = lines.join("\n").split(/^\$ /m).slice(1);
  return texts.map((text) => {
    const command = /^.*<<END\n[\s\S]*?\nEND|^.*/.exec(text)![0];
    return { command, shown: linesOf(text.slice(command.length)) };
  });
}

/** The command with the flag that makes a client print into a pipe as it does on a terminal. */
export function asOnTerminal(command: string): string {
  return command.replace(/(^|\| )(redis-cli|vlot cli \S+)(?=[^|]*$)/, "$1$2 --no-raw");
}

/** The command changes nothing, and a reader repeats it while the cluster is still at work. */
export function isRepeatable({ command }: Example): boolean {
  return /^vlot (status|doctor|archive list|log|cli \S+ DBSIZE)\b/.test(command);
}

/**
 * Throws unless `output` is what the example shows. Returns the real value of each word that a reader would copy. A line `...` stands
 * for any lines. Replies of the server are compared exactly, except for ids. The reports of other commands may also differ in their
 * figures, in the order of their lines, in which node leads, in why a node does not answer, and in what they have waited for. `status` is
 * null while the command runs.
 */
export function requireShown(example: Example, output: string, status: number | null): Map<string, string> {
  const { command, shown } = example;
  // redis-cli exits with 0 after an error reply.
  const fails = !command.startsWith("redis-cli") && shown.some((line) => problem.test(line));
  const values = status === null || status === (fails ? 1 : 0) ? compare(example, output) : null;
  if (values !== null) return values;
  throw new Error(`$ ${command}\n${output}(exit status ${status}) The page shows:\n${shown.join("\n")}`);
}

function compare({ command, shown }: Example, output: string): Map<string, string> | null {
  const isReply = asOnTerminal(command) !== command;
  const left = linesOf(output);
  const values = new Map<string, string>();
  for (const line of shown.filter((each) => each !== "...")) {
    const form = isReply ? replyForm : reportForm;
    const at = left.findIndex((each) => form(each) === form(line));
    if (at < 0) return null;
    const real = left[at]!.match(copied) ?? [];
    left.splice(isReply ? 0 : at, isReply ? at + 1 : 1);
    if (isReply && at > 0 && !shown.includes("...")) return null;
    for (const [place, word] of (line.match(copied) ?? []).entries()) values.set(word, real[place] ?? word);
  }
  return left.every((line) => !isReply && progress.test(line)) || shown.includes("...") ? values : null;
}

function linesOf(text: string): string[] {
  return Bun.stripANSI(text)
    .split(/[\r\n]/)
    .map((line) => line.trimEnd())
    .filter((line) => line !== "");
}

function replyForm(line: string): string {
  return line.replace(/\b[0-9a-f]{32}\b|\b\d{7,}\b/g, "ID");
}

function reportForm(line: string): string {
  // A node's row of `vlot status` keeps its address, so that its id is that of the right machine. A gateway's id can also be all
  // digits, but its row continues with a version.
  const address = /^\d+ +(\S+:\d+) +(?![ \d])/.exec(line)?.[1] ?? "";
  const form = line
    .replace(/does not answer \(.*?\)/, "does not answer")
    // The version of a build with uncommitted changes.
    .replace("-dirty)", ")")
    // With several shards, a line of `vlot log` begins with its shard.
    .replace(/^[0-9a-f]{8} (?=\d+ \S+Z db)/, "")
    .replace(copied, "N")
    .replace(/\b[0-9a-f]{8,}\b|\d+(?:[.,]\d+)*(?: ?[kKMG]?B\b|[KMG]\b| (?:second|minute)s?\b)?/g, "N")
    .replace(/(N (?:log )?[a-z]+)s\b/g, "$1")
    .replace(/\b(leader|follower)\b/g, "voter")
    .replace(/ +/g, " ");
  return `${address} ${form}`;
}
