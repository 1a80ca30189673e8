// A gateway or a tool that cannot link names the cause, and a refused gateway does not keep the line busy.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { isReady, launchGateway, startGateway } from "../../support/gateway-process.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { gatewayFlags, newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";

async function nodeWith(place, token, prefix) {
  const options = { flags: ["--cluster-token", token], password: "secret", prefix };
  return (await Cluster.form(place, 1, options)).nodes[0];
}

long(scenario)("a gateway whose user was deleted backs off, and doctor names it", async (place) => {
  const token = newToken();
  const node = await nodeWith(place, token);
  const gateway = await startGateway(place, [node], await gatewayFlags(place, node, token, "--name", "app"));
  const startMs = performance.now();
  await node.ask("ACL", "DELUSER", "app");
  const refusalCount = async () =>
    Number(/acl_access_denied_auth:(\d+)/.exec(await node.ask("INFO", "stats"))[1]);
  // Of its two links, to the member and to the address of join, one has then paused for 0.1 + 0.2 + … + 1.6 s.
  await until("twelve attempts", async () => (await refusalCount()) >= 12);
  expect(performance.now() - startMs).toBeGreaterThan(3000);
  expect(await isReady(gateway)).toBeFalse();
  const { output } = await runVlot(place, ["doctor", node.address], { VLOT_CLUSTER_TOKEN: token });
  expect(output.replace(/\s+/g, " ")).toContain("refuse the login of a gateway at 127.0.0.1 (user app)");
  expect(node.log.match(/Refused a .*/g)).toEqual([expect.stringContaining("its user app is deleted")]);
});

long(scenario)("a gateway with a token from another cluster-token tells its clients so", async (place) => {
  const [token, other] = [newToken(), newToken()];
  const [former, node] = await Promise.all([nodeWith(place, token, "a"), nodeWith(place, other, "b")]);
  const flags = [...(await gatewayFlags(place, former, token)), "--leader-wait-timeout", "200"];
  const gateway = launchGateway(place, [node], flags);
  await until("the refusal", () => gateway.log().includes("another cluster-token"));
  const client = await gateway.connect();
  expect(await client.ask("GET", "a")).toContain("gateway-token is not from the nodes' cluster-token");
});

/** As a Redis, it does not answer a handshake. */
const data = (socket, bytes) =>
  void (String(bytes).startsWith("RAFT") && socket.write("-ERR unknown command 'RAFT.PEER'\r\n"));

long(scenario)("a Redis at a node's address is named", async (place) => {
  const redis = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data } });
  place.atEnd(() => redis.stop(true));
  const { output } = await runVlot(place, ["status", `127.0.0.1:${redis.port}`], {
    VLOT_CLUSTER_TOKEN: newToken(),
  });
  expect(output).toContain("the remote end is a Redis");
});
