// The exact charges of COPY, DUMP and RESTORE for each value type. They decide where a logged script stops, so a change needs a feature level.

import { expect, test } from "bun:test";
import { copiesValue, dumpsValue, restoresValue } from "../../../src/commands/costs/values.ts";
import { WorkMeter } from "../../../src/engine/limits/meter.ts";
import { CommandHarness } from "../harness.ts";

const many = Array.from({ length: 1200 }, (_, at) => at).join(" ");
const stream = "XADD k 1 f v, XADD k 2 f v, XGROUP CREATE k g 0, XREADGROUP GROUP g c STREAMS k >";

const cases = [
  ["string", "SET k value", [0.5, 0, 1.25]],
  ["small list", "RPUSH k a b c", [1.6, 210, 304]],
  ["large list", `RPUSH k ${many}`, [347.90000000000003, 84000, 120869.75]],
  ["set of integers", "SADD k 1 2 3", [0.4, 210, 310]],
  ["large set", `SADD k ${many}`, [4060, 84000, 130150]],
  ["small hash", "HSET k f v g w", [1.9000000000000001, 140, 208.75]],
  ["large hash with a TTL", `HSET k ${many}, HEXPIRE k 9 FIELDS 1 2`, [2493, 42050, 66207.5]],
  ["small sorted set", "ZADD k 1 a 2 b 3 c", [2.2, 210, 328]],
  ["large sorted set", `ZADD k ${many}`, [4320, 42000, 75300]],
  ["stream", `${stream}, XADD k IDMP p m * f v`, [1065.3, 800, 2413.25]],
  ["document", "JSON.SET k $ [1,2,3]", [65.6, 96, 144]],
];

test.each(cases)("COPY, DUMP and RESTORE of a %s keep their charges", (_name, commands, charges) => {
  const h = new CommandHarness();
  for (const line of commands.split(", ")) h.run(line);
  const meter = new WorkMeter();
  meter.begin({ keyspace: h.keyspace }, 0, ["", "k"], { stepsLeft: Infinity });
  const copied = copiesValue.after(meter, { lastInteger: 1 });
  expect([copied, dumpsValue.before(meter), restoresValue.after(meter)]).toEqual(charges);
});
