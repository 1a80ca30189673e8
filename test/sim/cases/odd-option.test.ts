// One of three nodes has another value, for each option in turn. The option's `sameOn` says what must hold: either `vlot doctor` names the
// option and the node, or clients see no difference when that node leads.

import { expect, test } from "bun:test";
import { lazily } from "../../../src/base/lazily.ts";
import { isComparedOn } from "../../../src/config/option.ts";
import { options, twinOf } from "../../../src/config/options.ts";
import { parseValue } from "../../../src/config/parse-value.ts";
import { gatewayTokenText } from "../../../src/config/tokens.ts";
import { long } from "../../support/long-tests.ts";
import { newToken } from "../../support/tokens.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { allFindings } from "../machines/operator-view.ts";

/** Where the type gives no valid value. An address must still lead to the node. */
const chosen = {
  addr: "an3:6379",
  "cluster-announce-ip": "an3",
  "cluster-announce-hostname": "an3",
  "cluster-announce-port": "6379",
  "cluster-token": newToken(),
  "gateway-token": gatewayTokenText({
    id: "00".repeat(6),
    publicKey: Buffer.alloc(65),
    password: "00".repeat(24),
    user: "g",
  }),
};
const texts = [
  "yes",
  "no",
  "7",
  "KEA",
  "10.0.0.9",
  "::9",
  "file:///a",
  "http://a",
  "normal 1gb 0 0",
  "TLSv1.3",
  "max:1m:1h",
  "last",
  "uncompressed",
];

/** A limit is likelier to show when it is low, and a timeout must leave the node running. */
function otherValue(row, usual) {
  const numbers = row.unit === undefined ? [Math.max(row.min, 1), row.min, row.min + 1] : [Number(usual) + 1];
  const candidates = [
    chosen[row.name] ?? [],
    row.values ?? [],
    "min" in row ? numbers.map(String) : texts,
  ].flat();
  return candidates.find((text) => (parseValue(row, text, usual).text ?? usual) !== usual);
}

/** The node gets the value when it joins if a member cannot change it, and otherwise at a restart. */
function clusterWith(row) {
  const world = new GatewayWorld({
    settings: { "follower-mode": "proxy", "cluster-password": "c" },
    isWatched: false,
  });
  const odd = world.whole.machine("an3");
  if (row?.name === "role" || row?.name === "id") {
    odd.reconfigure({ [row.name]: otherValue(row, row.default) });
    return world.form();
  }
  world.form();
  if (row === null) return world;
  const value = otherValue(row, odd.process.config.text(row.name));
  expect(value).toBeString();
  odd.kill();
  odd.reconfigure({ [row.name]: value });
  odd.start();
  world.whole.run(600);
  return world;
}

const session = [
  ...[
    "AUTH nobody wrong",
    "SELECT 3",
    "FLUSHALL",
    `SET k ${"x".repeat(5000)} EX 100`,
    "STRLEN k",
    "INCR n",
    "HSET h a 1",
    "HGETALL h",
  ],
  ...[
    "WATCH n",
    "MULTI",
    "INCR n",
    "RPUSH l a b",
    "EXEC",
    "BLPOP l 1",
    "BLPOP none 0.01",
    "XADD s 1-1 a b",
    "XLEN s",
  ],
  ...[
    `EVAL "return redis.call('INCR', KEYS[1])" 1 n`,
    "TS.ADD t 1 1",
    "TS.ADD t 1 2",
    "JSON.SET j $ [1]",
    "PUBLISH c m",
    "DBSIZE",
  ],
];

/** What a client gets from a gateway and from a follower while an3 leads. A witness hands the leadership on. */
function replies(world) {
  const { whole } = world;
  const odd = whole.machine("an3");
  const gateway = world.addGateway();
  if (odd.process.config.get("role") === "witness") whole.leader.kill();
  else {
    world.talk(whole.leader, `RAFT.TRANSFER_LEADER ${odd.process.node.member.id}`);
    whole.runUntil("an3 leads", () => whole.leader === odd);
  }
  return [gateway, whole.machine("an2")].map((target) => world.talk(target).ask(...session));
}

const usualReplies = lazily(() => replies(clusterWith(null)));

test("a cluster of equal nodes has no finding, and answers the session", async () => {
  const { whole } = clusterWith(null);
  expect(await allFindings(whole, whole.machine("an1"))).toEqual([]);
  expect(usualReplies().map((each) => each.at(-1))).toEqual(["7", "7"]);
});

for (const row of options) {
  const declared = row.sameAs === undefined ? row : twinOf(row);
  if (isComparedOn(declared, false))
    long(test)(`vlot doctor names another ${row.name}, and its node`, async () => {
      const { whole } = clusterWith(row);
      const findings = await allFindings(whole, whole.machine("an1"));
      const named = new RegExp(`^(?=.*an3:6379)(?=.*${declared.name}(?![-\\w]))`);
      expect(findings.map(({ advice, text }) => `${text} ${advice}`)).toContainEqual(
        expect.stringMatching(named),
      );
    });
  else
    long(test)(`clients see no difference when a node with another ${row.name} leads`, () => {
      expect(replies(clusterWith(row))).toEqual(usualReplies());
    });
}
