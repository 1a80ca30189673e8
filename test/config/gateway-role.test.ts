import { rewriteText } from "../../src/config/rewrite.ts";
import { expect, test } from "bun:test";
import { Config } from "../../src/config/config.ts";
import { applyRole, gatewayDirectoryOf } from "../../src/config/gateway-role.ts";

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
  ["requirepass", "x", "users of the cluster"],
  ["cluster-password", "x", "gateway-password"],
  ["maxmemory", "1gb", "on the nodes"],
  ["tls-auth-clients-user", "CN", "on the nodes"],
  ["standalone", "no", "implies standalone yes"],
])("%s is refused, because it would have no effect", (name, text, advice) => {
  expect(gatewayWith({ join: "m1:6379", [name]: text }).problem).toContain(advice);
});

test("a gateway has a directory only if one is given, and CONFIG REWRITE leaves that out", () => {
  expect(gatewayDirectoryOf(gatewayWith({ join: "m1:6379" }).config)).toBeNull();
  const { config, problem } = gatewayWith({ join: "m1:6379", dir: "/data" });
  expect([problem, gatewayDirectoryOf(config)]).toEqual([null, "/data"]);
  expect(rewriteText("", config)).not.toContain("dir");
});

test("CONFIG REWRITE leaves out the values that a gateway has from its cluster", () => {
  const { config } = gatewayWith({ join: "m1:6379" });
  config.set(["election-timeout", "300", "maxclients", "50"]);
  config.follow(new Map([["maxmemory", "1000000"]]));
  const text = rewriteText("", config);
  expect(text).toContain("maxclients 50");
  expect(text).not.toMatch(/election-timeout|maxmemory/);
});
