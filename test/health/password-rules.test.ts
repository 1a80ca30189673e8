import { expect, test } from "bun:test";
import { differentPasswordNeeds } from "../../src/health/option-rules.ts";
import { seen } from "./made-up-cluster.ts";

const guarded = { info: { password_required: "yes" } };
const open = { info: { password_required: "no" } };

async function textsOf(nodes) {
  return differentPasswordNeeds((await seen(nodes)).nodes).map(({ text }) => text);
}

test("members that differ in needing a password are reported, also to someone who lacks it", async () => {
  const text =
    "Clients need a password on 10.0.0.1:2, but none on 10.0.0.1:1, 10.0.0.1:3, where requirepass is missing.";
  expect(await textsOf([open, guarded, open])).toEqual([text]);
  expect(await textsOf([open, { refusal: "NOAUTH Authentication required." }, open])).toEqual([text]);
});

test("nodes that agree, are down or are too old to say give no finding", async () => {
  expect(await textsOf([guarded, { isAway: true }, {}])).toEqual([]);
  expect(await textsOf([open, open, {}])).toEqual([]);
});

test("a requirepass that is not in force is reported", async () => {
  const { findings } = await seen([{ info: { requirepass_ignored: "yes" } }, {}, {}]);
  expect(findings.map(({ text }) => text)).toEqual([
    expect.stringContaining("10.0.0.1:1 ignores its requirepass"),
  ]);
});

test("gateways without a login are reported, with a command that sets no empty password", async () => {
  const node = {
    info: { ...open.info, cluster_token_required: "yes" },
    gateways: ["id=a,addr=10.0.0.7:6379,version=0.19.0,user=g,clients=1,via=0,connected_seconds=9"],
  };
  const [{ command, text }] = differentPasswordNeeds((await seen([node, node, node])).nodes);
  expect(text).toContain("10.0.0.7:6379 serve their clients without a login");
  const pasted = (env) => Bun.spawnSync(["/bin/sh", "-c", `echo ${command}`], { env }).stdout.toString();
  expect([pasted({}), pasted({ PASSWORD: "p" })]).toEqual(["", expect.stringMatching(/requirepass p\n$/)]);
});
