// RAFT.ACTIVITY: what `vlot top` and the console ask each node for (base/activity.ts). It leaves the tracking of HOTKEYS alone.

import { activityLevel } from "../../base/version.ts";
import { localCommand } from "../../engine/command.ts";
import { raftFacts } from "./facts.ts";

export const activityCommand = localCommand({
  ...raftFacts,
  name: "raft.activity",
  since: "0.19.0",
  level: activityLevel,
  summary:
    "Watches the clients of this node and of the gateways that report to it for a second, and returns the busiest keys and clients as JSON.",
  complexity: "O(N) with N gateways",
  flags: [...raftFacts.flags, "no_multi"],
  run({ client, server }) {
    const later = client.answerLater();
    server.sampleActivity((activity) => later.answer((reply) => reply.bulk(JSON.stringify(activity))));
  },
});
