import { expect, test } from "bun:test";
import { HostedNode } from "../../src/host/hosted-node.ts";

test.each(["SIGTERM", "SIGINT"])(
  "a node that %s stops before it has a handler has not failed",
  async (name) => {
    const { promise, resolve } = Promise.withResolvers();
    const node = new HostedNode({
      node: { port: 1, args: [] },
      command: () => ({ cmd: ["sleep", "60"], argv0: "sleep" }),
      changed: resolve,
    });
    node.start();
    node.signal(name);
    await promise;
    expect(node.endStatus).toBe(0);
  },
);
