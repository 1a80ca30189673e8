// Tokens for tests of the executable.

import { expect } from "bun:test";
import { clusterTokenText } from "../../src/config/tokens.ts";
import { runVlot } from "./run-vlot.ts";

export function newToken() {
  return clusterTokenText(crypto.getRandomValues(new Uint8Array(32)));
}

/** The flags of a gateway with a new user in the cluster of `node`. */
export async function gatewayFlags(place, node, token, ...more) {
  const { output, status } = await runVlot(place, ["token", "--gateway", node.address, ...more], {
    VLOT_CLUSTER_TOKEN: token,
  });
  expect(status).toBe(0);
  return ["--gateway-token", output.trim()];
}
