// SAVE and its kin. Every write is on disk before it is acknowledged, so none of them is needed to keep data safe: here they
// have a snapshot made, which shortens the log.

import { errors } from "../../resp/errors.ts";
import { type Command, localCommand } from "../../engine/command.ts";

const facts = { group: "server" } as const;

const save = localCommand({
  ...facts,
  name: "save",
  needsData: true,
  summary: "Writes a snapshot on this node, and replies when it is on disk.",
  since: "1.0.0",
  complexity: "O(N) with N bytes of data; the node serves other clients meanwhile",
  flags: ["admin", "noscript", "no_async_loading", "no_multi"],
  run({ reply, client, cluster }) {
    const error = cluster.stateError();
    if (error !== null) return reply.error(error);
    // A snapshot that the node has begun by itself only delays this one.
    if (cluster.snapshots.isSaving && cluster.snapshots.isRequested)
      return reply.error(errors.saveInProgress);
    const later = client.answerLater();
    cluster.snapshots.save((failure) =>
      later.answer((out) => (failure === null ? out.ok() : out.error(failure))),
    );
  },
});

const backgroundSave = localCommand({
  ...facts,
  name: "bgsave",
  needsData: true,
  summary: "Starts a snapshot on this node.",
  since: "1.0.0",
  history: [["3.2.2", "Takes `SCHEDULE`."]],
  flags: ["admin", "noscript", "no_async_loading"],
  syntax: "[SCHEDULE]@3.2.2",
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
});

const rewriteLog = localCommand({
  ...facts,
  name: "bgrewriteaof",
  needsData: true,
  summary: "Starts a snapshot on this node, which compacts the Raft log.",
  since: "1.0.0",
  flags: ["admin", "noscript", "no_async_loading"],
  run({ reply, cluster }) {
    const error = cluster.stateError();
    if (error !== null) return reply.error(error);
    const isScheduled = cluster.snapshots.isSaving;
    cluster.snapshots.save(() => undefined);
    reply.simple(`Background append only file rewriting ${isScheduled ? "scheduled" : "started"}`);
  },
});

const lastSave = localCommand({
  ...facts,
  name: "lastsave",
  summary: "Returns the Unix time of this node's last snapshot.",
  since: "1.0.0",
  flags: ["loading", "stale", "fast"],
  categories: ["admin", "dangerous"],
  tips: ["nondeterministic_output"],
  run({ reply, server, cluster }) {
    // As in Redis before its first save.
    reply.integer(cluster.snapshots.lastSaveSeconds ?? server.startedAtSeconds);
  },
});

export const persistenceCommands: readonly Command[] = [backgroundSave, lastSave, rewriteLog, save];
