// RAFT.BOOTSTRAP: what nodes with empty directories say to each other before there is a cluster, so that exactly one of
// them founds it. The protocol is told in `node/membership/bootstrap.ts`. COMPARE is from a node that has yet to get its data (`node/life/kept-folders.ts`).
// REACH and CHECK test the addresses of a node that joins (`node/membership/join-check.ts`).

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { LocalContext } from "../../engine/context.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import { outcomeLater } from "../outcome-later.ts";
import { isWord, parseAddress } from "./arguments.ts";
import { raftFacts } from "./facts.ts";
import { nodeRefusal } from "./known-nodes.ts";

const bootstrap = localCommand({
  ...raftFacts,
  name: "raft.bootstrap",
  summary:
    "Internal: reports this node's bootstrap state to another node, grants that node a bootstrap vote, tests its address, or compares its old log.",
  internal: true,
  syntax: `operation=<STATE | MEET <address nonce> | PROMISE <founder-address [address-that-gave-way...]> |
    COMPARE <cluster-id node-id:int index:int term:int checksum:int [term-start=<first-index:int term-checksum:int>]> | REACH <address nonce> | CHECK new-address>`,
  isAllowedForNodes: true,
  run(context, args) {
    const { client, cluster, config, reply, server } = context;
    const insecure = config.get("cluster-token") === "" ? null : nodeRefusal(client, config);
    if (insecure !== null) return reply.error(insecure);
    const word = args[1] as string;
    const isMeeting = isWord(word, "meet") && args.length === 4;
    if (isMeeting || (isWord(word, "state") && args.length === 2)) {
      const fields = isMeeting ? cluster.life.meet(args[2]!, args[3]!) : cluster.life.bootstrapFields();
      reply.array(fields.length);
      for (const field of fields) reply.bulk(field);
    } else if (isWord(word, "promise") && args.length >= 3) {
      if (cluster.life.promiseFounder(args[2] as string, args.slice(3)))
        reply.simple(`OK ${Math.floor(server.wallMicros() / 1000)}`);
      else reply.error(errors.founderRefused);
    } else if (isWord(word, "compare") && (args.length === 7 || args.length === 9)) {
      const numbers = args.slice(3).map((text) => parseSafeInteger(text) ?? -1);
      const [nodeId = 0, index = 0, term = 0, crc = 0, firstIndex, termCrc = 0] = numbers;
      const terms = firstIndex === undefined ? [] : [[term, firstIndex, termCrc] as const];
      if (numbers.some((number) => number < 0)) reply.error(errors.invalidArgument);
      else
        reply.simple(cluster.life.compareHistory({ clusterId: args[2]!, nodeId, index, term, crc, terms }));
    } else if (isWord(word, "reach") ? args.length === 4 : isWord(word, "check") && args.length === 3) {
      runProbe(context, args);
    } else {
      reply.error(errorFor.wrongArity("raft.bootstrap"));
    }
  },
});

function runProbe({ client, cluster, reply }: LocalContext, [, , text = "", nonce]: readonly string[]): void {
  const address = parseAddress(text);
  if (address === null) return reply.error(errors.nodeAddressInvalid);
  if (nonce !== undefined) return cluster.life.reach(address, nonce, outcomeLater(client));
  const error = cluster.stateError();
  if (error !== null) reply.error(error);
  else cluster.membership.checkNode(address, outcomeLater(client));
}

export const bootstrapCommands: readonly LocalCommand[] = [bootstrap];
