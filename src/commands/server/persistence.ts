// SAVE and its kin. Every write is on disk before it is acknowledged, so none of them is needed to keep data safe: here they
// have a snapshot made, which shortens the log.

import { errors } from "../../resp/errors.ts";
import type { Command, LocalCommand } from "../../engine/command.ts";

const facts = { group: "server", keySpecs: [], scope: "local" } as const;

const save: LocalCommand = {
  ...facts,
  name: "save",
  summary: "Writes a snapshot on this node, and replies when it is on disk.",
  since: "1.0.0",
  complexity: "O(N) with N bytes of data; the node serves other clients meanwhile",
  arity: 1,
  flags: ["admin", "noscript", "no_async_loading", "no_multi"],
  arguments: [],
  run({ reply, client, cluster }) {
    const error = cluster.stateError();
    if (error !== null) return reply.error(error);
    if (cluster.snapshots.isSaving) return reply.error(errors.saveInProgress);
    const later = client.answerLater();
    cluster.snapshots.save((failure) =>
      later.answer((out) => (failure === null ? out.ok() : out.error(failure))),
    );
  },
};

const backgroundSave: LocalCommand = {
  ...facts,
  name: "bgsave",
  summary: "Starts a snapshot on this node.",
  since: "1.0.0",
  history: [["3.2.2", "Takes `SCHEDULE`."]],
  complexity: "O(1)",
  arity: -1,
  flags: ["admin", "noscript", "no_async_loading"],
  arguments: [{ name: "schedule", type: "pure-token", token: "SCHEDULE", since: "3.2.2", optional: true }],
  run({ reply, cluster }, args) {
    const isScheduled = args[1]?.toLowerCase() === "schedule";
    if (args.length > 2 || (args.length === 2 && !isScheduled)) return reply.error(errors.syntax);
    const error = cluster.stateError();
    if (error !== null) return reply.error(error);
    if (cluster.snapshots.isSaving) {
      if (!isScheduled) return reply.error(errors.saveInProgress);
      cluster.snapshots.save(() => undefined);
      return reply.simple("Background saving scheduled");
    }
    cluster.snapshots.save(() => undefined);
    reply.simple("Background saving started");
  },
};

const rewriteLog: LocalCommand = {
  ...facts,
  name: "bgrewriteaof",
  summary: "Starts a snapshot on this node, which compacts the Raft log.",
  since: "1.0.0",
  complexity: "O(1)",
  arity: 1,
  flags: ["admin", "noscript", "no_async_loading"],
  arguments: [],
  run({ reply, cluster }) {
    const error = cluster.stateError();
    if (error !== null) return reply.error(error);
    const isScheduled = cluster.snapshots.isSaving;
    cluster.snapshots.save(() => undefined);
    reply.simple(`Background append only file rewriting ${isScheduled ? "scheduled" : "started"}`);
  },
};

const lastSave: LocalCommand = {
  ...facts,
  name: "lastsave",
  summary: "Returns the Unix time of this node's last snapshot.",
  since: "1.0.0",
  complexity: "O(1)",
  arity: 1,
  flags: ["loading", "stale", "fast"],
  categories: ["admin", "dangerous"],
  arguments: [],
  tips: ["nondeterministic_output"],
  run({ reply, server, cluster }) {
    // As in Redis before its first save.
    reply.integer(cluster.snapshots.lastSaveSeconds ?? server.startedAtSeconds);
  },
};

export const persistenceCommands: readonly Command[] = [backgroundSave, lastSave, rewriteLog, save];
