// Planted bugs that need two features at once. The history with all features has no rule for any one of them.

import type { Edit, Mutant } from "./mutant.ts";

function mutant(name: string, summary: string, ...edits: readonly Edit[]): Mutant {
  return { name, summary, histories: "allFeatures", edits };
}

function ofWorkers(name: string, summary: string, ...edits: readonly Edit[]): Mutant {
  return { name, summary, histories: "workers", edits };
}

export const betweenFeatures: readonly Mutant[] = [
  ofWorkers("pop-blocks-unconfirmed", "a leader that has been replaced times out a pop by its old state", {
    file: "node/replica/deferred-pops.ts",
    find: "round: null, waiterId: 0",
    replace: "round: command.waits?.(args) === true ? 0 : null, waiterId: 0",
  }),
  ofWorkers("worker-on-idle-link", "the loss of a blocked client's process is noticed late on an idle link", {
    file: "forwarding/proxy-target.ts",
    find: "if (clients.hasOpenRequests) sender.wake();",
    replace: "",
  }),
  {
    name: "subscription-confirmed-early",
    summary: "a gateway confirms SUBSCRIBE after a second, although no node has heard of it",
    histories: "gateways",
    edits: [
      {
        file: "gateway/streamed-changes.ts",
        find: "for (const done of waiting) clock.endOfTurn(done);\n    };",
        replace:
          "for (const done of waiting.splice(0)) clock.endOfTurn(done);\n    };\n    clock.after(confirmMsMax, release);",
      },
    ],
  },
  ofWorkers("unsubscribe-passes-message", "UNSUBSCRIBE on a follower does not wait for earlier messages", {
    file: "server/client/catch-up-waits.ts",
    find: "(isActive || isSubscribing(call))",
    replace: "isSubscribing(call)",
  }),
  ofWorkers(
    "seen-time-fails-exec",
    "the seen-time of a consumer that has found nothing is a change for WATCH",
    {
      file: "commands/streams/seen-times.ts",
      find: "changeUnwatched(keyspace, db, entry);",
      replace: "db.changed(entry);",
    },
  ),
  ofWorkers("empty-pop-not-acknowledged", "a write passes an empty pop whose reply no replica keeps", {
    file: "forwarding/proxy-target.ts",
    find: "request.isDeferred && this.#session.sender.rules.acknowledgesPops",
    replace: "request.isDeferred && request.forwardedId < 0",
  }),
  ofWorkers(
    "write-passes-unlogged-read",
    "a leader runs a write behind a read or an empty pop that it has not logged",
    {
      file: "forwarding/proxy-target.ts",
      find: "found.isWrite && this.#unloggedCount > 0;",
      replace: "false;",
    },
  ),
  ofWorkers("own-invalidation-late", "in a pipeline, a client's own invalidation follows its next reply", {
    file: "server/client/inbox.ts",
    find: "cluster.hasShards || isFollowed",
    replace: "cluster.hasShards",
  }),
  {
    name: "subscription-ignores-shards",
    summary: "a change of subscriptions does not wait for the notifications of other shards",
    histories: "crossShard",
    edits: [
      {
        file: "server/client/inbox.ts",
        find: 'size > 0) return "all";',
        replace: "size > 0) return noShards;",
      },
    ],
  },
  {
    name: "other-shard-passes-revocation",
    summary: "a gateway that does not hear its home passes another shard's messages to a deleted user",
    histories: "gateways",
    edits: [
      {
        file: "gateway/held-pushes.ts",
        find: "this.#held.length === 0 && !this.#options.usersDiffer()",
        replace: "this.#held.length === 0",
      },
    ],
  },
  mutant("stopped-script-stays", "an operation that a limit stops keeps its earlier writes", {
    file: "engine/slots/attempt-runner.ts",
    find: "if (isKept || keyspace.savepoint === null) this.keep();",
    replace: "if (isKept || keyspace.savepoint === null || this.#limitError !== null) this.keep();",
  }),
  mutant("invalidation-lost", "a tracked key that changes is not invalidated", {
    file: "server/messaging/tracking.ts",
    find: "keyChanged(key: string, write: OwnWrite | null): void {",
    replace: "keyChanged(key: string, write: OwnWrite | null): void {\n    if (write === null) return;",
  }),
];
