// WAIT and WAITAOF: on how many other nodes the client's writes are on disk. Every write that has been answered is on a majority
// already; these wait for more.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { CommonClusterPort } from "../../engine/ports/cluster-port.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type Command, type Declaration, type LocalCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";

const facts = {
  group: "generic",
  flags: ["noscript", "blocking"],
  categories: ["connection"],
  tips: ["request_policy:all_shards", "response_policy:agg_min"],
} as const satisfies Partial<Declaration<LocalCommand>>;

const wait = localCommand({
  ...facts,
  name: "wait",
  needsData: true,
  onGateway: "local",
  summary: "Waits until a number of other nodes have this connection's writes, and returns how many do.",
  since: "3.0.0",
  syntax: "numreplicas:int timeout:int",
  run(context, args) {
    const wanted = parseInteger(args[1] ?? "");
    if (wanted === null) return context.reply.error(errors.notAnInteger);
    waitFor(context, Number(wanted), args[2] ?? "", (answer, count) => answer.integer(count));
  },
});

const waitAof = localCommand({
  ...facts,
  name: "waitaof",
  needsData: true,
  onGateway: "local",
  summary:
    "Waits until this connection's writes are on the disks of this node and of a number of other nodes.",
  since: "7.2.0",
  syntax: "numlocal:int numreplicas:int timeout:int",
  run(context, args) {
    const local = parseInteger(args[1] ?? "");
    if (local === null) return context.reply.error(errors.notAnInteger);
    if (local < 0 || local > 1) return context.reply.error(errorFor.outOfRangeBetween(0, 1));
    const wanted = parseInteger(args[2] ?? "");
    if (wanted === null || wanted < 0) return context.reply.error(errors.notPositive);
    waitFor(context, Number(wanted), args[3] ?? "", (answer, count) => {
      answer.array(2);
      // What was answered is in the log of the node that leads.
      answer.integer(1);
      answer.integer(count);
    });
  },
});

export const waitCommands: readonly Command[] = [wait, waitAof];

function waitFor(
  { reply, client, cluster }: LocalContext<CommonClusterPort>,
  wanted: number,
  timeoutText: string,
  write: (answer: typeof reply, count: number) => void,
): void {
  const timeoutMs = parseInteger(timeoutText);
  if (timeoutMs === null) return reply.error(errors.timeoutNotAnInteger);
  if (timeoutMs < 0) return reply.error(errors.timeoutNegative);
  const error = cluster.stateError();
  if (error !== null) return reply.error(error);
  const later = client.answerLater();
  // Within a transaction nobody waits.
  const enough = client.isInExec ? 0 : wanted;
  cluster.waitForCopies(client, enough, Number(timeoutMs), (count) =>
    later.answer((answer) => write(answer, count)),
  );
}
