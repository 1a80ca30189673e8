// Which changes of a node's address `vlot restart` refuses. Nothing here opens a connection.

import { expect, test } from "bun:test";
import { addressProblem } from "../../src/server/restart/next-address.ts";

const at = (host, port = 6379) => ({ address: { host, port } });
const usual = { ...at("own"), ports: [6379], bind: ["*"], isProtected: false };
const probes = {
  // As on Debian, the machine's own name leads to a loopback address there.
  resolve: async (host) => (host === "own" ? ["127.0.1.1"] : []),
  reach: async ({ host }) => (host === "forwarded" ? null : "refused"),
};

test.each([
  [{}, { ...at("own", 7000), ports: [7000] }, null],
  [{}, { bind: ["192.0.2.1"] }, null],
  [{}, at("forwarded"), null],
  [at("forwarded"), { ports: [6379, 6380] }, null],
  [{ ...at("forwarded"), bind: ["127.0.0.1"] }, {}, null],
  [{}, { bind: ["127.0.0.1", "-::1"] }, "other machines could not reach it"],
  [{}, at("127.0.0.1"), "other machines could not reach it"],
  [{}, { isProtected: true }, "protected-mode"],
  [{}, { ports: [7000] }, "would announce own:6379, but listen on port 7000"],
  [{}, at("mistyped"), "would announce mistyped:6379"],
  [at("forwarded"), { ports: [7000] }, "would announce"],
  [at("127.0.0.1"), { bind: ["127.0.0.2"] }, "would announce"],
])("a node with %j that gets %j", async (before, change, problem) => {
  const running = { ...usual, ...before };
  expect(await addressProblem(running, { ...running, ...change }, probes)).toEqual(
    problem && expect.stringContaining(problem),
  );
});
