// A cross-shard transaction with scripts, while a change of its user spreads from shard to shard.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";

const increment = (key: string) => `EVAL "return redis.call('INCR', KEYS[1])" 1 ${key}`;

test.each(["ACL SETUSER app -incr", "ACL DELUSER app"])(
  "%s does not leave half of a transaction",
  (change) => {
    const world = new GatewayWorld({ shards: 2, settings: { standalone: "yes" } }).form();
    world.migrate("b", 1);
    const { shards, whole } = world;
    const operators = shards.map(({ leader }) => world.talk(leader));
    const outcomes = new Set<string>();
    for (let round = 0; round < 48; round++) {
      const [one, other] = [`{a}${round}`, `{b}${round}`];
      operators[0].ask("ACL SETUSER app on >secret ~* +@all");
      const client = world.talk(shards[0].leader, "AUTH app secret");
      const first = round % 4 < 2 ? `INCR ${one}` : increment(one);
      whole.time.after(1.5 * Math.floor(round / 4), () => operators[round % 2].send(change));
      client.ask("MULTI", first, increment(other), "EXEC");
      whole.run(50);
      operators[round % 2].ask();
      outcomes.add(operators[0].ask(`MGET ${one} ${other}`)[0]);
    }
    expect([...outcomes].toSorted()).toEqual(["[(nil), (nil)]", "[1, 1]"]);
  },
);
