// A live import waits for a target node that is still loading its data.

import { formatAddress } from "../../config/parse-value.ts";
import { infoFields } from "../../health/reply-values.ts";
import { askNode } from "../ask-node.ts";
import type { NodeTarget } from "../connection-flags.ts";
import { Retries } from "../retries.ts";
import type { OutagePolicy } from "./fed-cluster.ts";
import { FollowError } from "./import-errors.ts";

const pauseMs = 100;
/** A node does not answer while it replays a long command. */
const silenceMsMax = 30_000;

/** Resolves once the node is not loading. Other failures are left to the next command. Throws FollowError. */
export async function waitUntilLoaded(
  { address, login }: Pick<NodeTarget, "address" | "login">,
  { outageMsMax, say }: OutagePolicy,
): Promise<void> {
  const retries = new Retries(outageMsMax, pauseMs);
  const name = formatAddress(address);
  let answeredMs = 0;
  let lastProblem = "";
  for (;;) {
    const reply = await askNode(address, login, ["INFO", "persistence"]);
    const isSilent = reply.kind === "unreachable" && reply.isConnected && reply.reason === "timed out";
    if (!isSilent && infoFields(reply).get("loading") !== "1") return;
    if (!isSilent) answeredMs = retries.elapsedMs;
    const problem = isSilent
      ? "the node accepts connections but does not answer; it may be loading its data"
      : "the node is loading its data";
    if (retries.elapsedMs - answeredMs >= silenceMsMax || !(await retries.next()))
      throw new FollowError(`${name}: ${problem}. Run this command again after: vlot wait ${name}`);
    if (problem !== lastProblem) say(`Waiting for ${name}: ${problem}`);
    lastProblem = problem;
  }
}
