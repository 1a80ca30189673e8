// RAFT.RESTART: the steps of `vlot restart` on one node. The command names no executable and no option: the node uses those on its own disk.

import { utf8Of } from "../../base/byte-strings.ts";
import { restartLevel } from "../../base/version.ts";
import { localCommand } from "../../engine/command.ts";
import { heldLevelSetting } from "../../keyspace/level-hold.ts";
import { errors } from "../../resp/errors.ts";
import { restartErrors } from "../../resp/restart-errors.ts";
import { outcomeLater } from "../outcome-later.ts";
import { settingsCommand } from "../server/settings.ts";
import { raftFacts } from "./facts.ts";

export const restartCommand = localCommand({
  ...raftFacts,
  name: "raft.restart",
  since: "0.18.0",
  level: restartLevel,
  summary: "Internal: a step of vlot restart on this node.",
  flags: [...raftFacts.flags, "no_multi"],
  syntax: "operation=<STATE | CHECK run | LINKS | BEGIN run | FINISH | HOLD | RELEASE>",
  run({ client, cluster, reply, server: { restart } }, args) {
    if (restart === null) return reply.error(restartErrors.unsupported);
    const word = args[1]?.toUpperCase();
    const run = args[2] ?? "";
    if (word === "STATE" && args.length === 2) {
      const fields = Object.entries(restart.status);
      reply.map(fields.length);
      for (const text of fields.flat()) reply.bulk(text);
      return;
    }
    if (word === "FINISH" && args.length === 2) {
      restart.finish();
      return reply.ok();
    }
    if (word === "LINKS" && args.length === 2) return reply.bulk(utf8Of(JSON.stringify(restart.links)));
    if ((word === "HOLD" || word === "RELEASE") && args.length === 2) {
      if (!cluster.sharesSettings) return reply.error(errors.clusterDown);
      const change =
        word === "HOLD" ? ["SET", heldLevelSetting, restart.status.level] : ["RESET", heldLevelSetting];
      return cluster.calls.write([settingsCommand.name, ...change], outcomeLater(client));
    }
    if (args.length !== 3 || !/^\w{1,64}$/.test(run)) return reply.error(errors.syntax);
    if (word === "BEGIN") return restart.begin(run, outcomeLater(client));
    if (word !== "CHECK") return reply.error(errors.syntax);
    const later = client.answerLater();
    restart.check(run, (result) =>
      later.answer((out) => ("error" in result ? out.error(result.error) : out.bulk(result.version))),
    );
  },
});
