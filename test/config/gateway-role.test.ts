import { expect, test } from "bun:test";
import { Config } from "../../src/config/config.ts";
import { applyRole } from "../../src/config/gateway-role.ts";

function gatewayWith(settings) {
  const config = new Config();
  for (const [name, text] of Object.entries({ role: "gateway", ...settings }))
    expect(config.load(name, text, { kind: "flag", detail: `--${name}` })).toBeNull();
  return { config, problem: applyRole(config) };
}

test("a gateway looks like one standalone Redis", () => {
  const { config, problem } = gatewayWith({ join: "m1:6379", port: "7000", maxclients: "50" });
  expect([problem, config.get("standalone")]).toEqual([null, true]);
});

test("a gateway needs a node to connect to", () => {
  expect(gatewayWith({}).problem).toContain("--join");
});

test.each([
  ["dir", "/data", "stores nothing"],
  ["requirepass", "x", "users of the cluster"],
  ["cluster-password", "x", "gateway-password"],
  ["maxmemory", "1gb", "on the nodes"],
  ["tls-auth-clients-user", "CN", "on the nodes"],
  ["standalone", "no", "implies standalone yes"],
])("%s is refused, because it would have no effect", (name, text, advice) => {
  expect(gatewayWith({ join: "m1:6379", [name]: text }).problem).toContain(advice);
});
