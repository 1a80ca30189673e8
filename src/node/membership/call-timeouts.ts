// The timeouts of the calls by which a node finds and joins its cluster. They grow with the configured timeouts, which an operator raises for
// slow machines or links. They do not shrink with them: each call opens a connection and logs in, often to a process that has just started.

import type { Config } from "../../config/config.ts";

const timeoutMsMin = 1000;
const changeTimeoutMsMin = 5000;

/** For a name lookup, and for a call that the other node answers by itself. */
export function callTimeoutMsOf(config: Config): number {
  const timeouts = ["connection-timeout", "response-timeout", "election-timeout"] as const;
  return Math.max(timeoutMsMin, ...timeouts.map((name) => config.get(name)));
}

/** For a call that is answered when a membership change has been committed. */
export function changeTimeoutMsOf(config: Config): number {
  return Math.max(changeTimeoutMsMin, callTimeoutMsOf(config) + 2 * config.get("election-timeout"));
}

/** How long the leader may take to notice that its connection to a member has ended. */
export function closeNoticeMsOf(config: Config): number {
  return Math.max(timeoutMsMin, config.get("response-timeout"));
}
