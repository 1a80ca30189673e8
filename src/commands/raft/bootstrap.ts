// RAFT.BOOTSTRAP: what nodes with empty directories say to each other before there is a cluster, so that exactly one of
// them founds it. The protocol is told in `node/membership/bootstrap.ts`.

import { errorFor, errors } from "../../resp/errors.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import { isWord } from "./arguments.ts";
import { raftFacts } from "./facts.ts";

const bootstrap = localCommand({
  ...raftFacts,
  name: "raft.bootstrap",
  summary:
    "Internal: reports this node's bootstrap state to another node, or grants that node a bootstrap vote.",
  internal: true,
  syntax: "operation=<STATE | MEET <address nonce> | PROMISE <founder-address [address-that-gave-way...]>>",
  isAllowedForNodes: true,
  run({ reply, cluster, server }, args) {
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
    } else {
      reply.error(errorFor.wrongArity("raft.bootstrap"));
    }
  },
});

export const bootstrapCommands: readonly LocalCommand[] = [bootstrap];
