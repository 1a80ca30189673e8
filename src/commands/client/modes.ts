// How a connection wants to be treated: CLIENT REPLY, NO-EVICT, NO-TOUCH.

import { errors } from "../../resp/errors.ts";
import type { ArgumentSpec, LocalCommand } from "../../engine/command.ts";

const onOff: ArgumentSpec = {
  name: "enabled",
  type: "oneof",
  arguments: [
    { name: "on", type: "pure-token", token: "ON" },
    { name: "off", type: "pure-token", token: "OFF" },
  ],
};

/** The value of ON and OFF in any case, undefined for another word. */
function switchOf(word: string): boolean | undefined {
  const lower = word.toLowerCase();
  if (lower === "on") return true;
  return lower === "off" ? false : undefined;
}

const reply: LocalCommand = {
  name: "reply",
  summary: "Turns replies on or off, or leaves out the next one.",
  since: "3.2.0",
  group: "connection",
  complexity: "O(1)",
  arity: 3,
  flags: ["noscript", "loading", "stale"],
  needsConnection: "for-state",
  keySpecs: [],
  arguments: [
    {
      name: "action",
      type: "oneof",
      arguments: [
        { name: "on", type: "pure-token", token: "ON" },
        { name: "off", type: "pure-token", token: "OFF" },
        { name: "skip", type: "pure-token", token: "SKIP" },
      ],
    },
  ],
  scope: "local",
  run(context, args) {
    const { client } = context;
    // Within a transaction a SKIP before this command still concerns what comes after EXEC.
    const skipsNext = client.replyMode === "skip-next" || client.replyMode === "off-after-skip";
    switch ((args[2] as string).toLowerCase()) {
      case "on":
        client.replyMode = skipsNext ? "skip-next" : "on";
        // The client has another reply by now than the one that this command began with.
        client.reply.ok();
        return;
      case "off":
        client.replyMode = skipsNext ? "off-after-skip" : "off";
        return;
      case "skip":
        if (!skipsNext && client.replyMode !== "off") client.replyMode = "skip-next";
        return;
      default:
        context.reply.error(errors.syntax);
    }
  },
};

const noEvict: LocalCommand = {
  name: "no-evict",
  summary: "Exempts this connection from maxmemory-clients, or ends the exemption.",
  since: "7.0.0",
  group: "connection",
  complexity: "O(1)",
  arity: 3,
  flags: ["admin", "noscript", "loading", "stale"],
  keySpecs: [],
  arguments: [onOff],
  scope: "local",
  run(context, args) {
    const on = switchOf(args[2] as string);
    if (on === undefined) return context.reply.error(errors.syntax);
    context.client.noEvict = on;
    context.reply.ok();
  },
};

const noTouch: LocalCommand = {
  name: "no-touch",
  summary: "Sets whether this connection's commands count as accesses for eviction.",
  since: "7.2.0",
  group: "connection",
  complexity: "O(1)",
  arity: 3,
  flags: ["noscript", "loading", "stale"],
  keySpecs: [],
  arguments: [onOff],
  scope: "local",
  run(context, args) {
    const on = switchOf(args[2] as string);
    if (on === undefined) return context.reply.error(errors.syntax);
    context.client.noTouch = on;
    context.reply.ok();
  },
};

export const clientModeCommands: readonly LocalCommand[] = [noEvict, noTouch, reply];
