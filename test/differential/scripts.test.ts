// Each file in test/commands/scripts is one test, run twice: vlot's commands must answer what it says, and so must Redis 7.2, or the
// release that the file's subfolder is named after. UPDATE=1 writes what the real server answers into the files.

import { Glob } from "bun";
import { describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { InProcessTarget } from "./targets/in-process-target.ts";
import type { Release } from "./targets/real-servers.ts";
import type { RedisServer } from "./targets/redis-server.ts";
import { replay } from "./reply-script.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import { withRedis } from "./targets/with-redis.ts";

const folder = join(import.meta.dir, "../commands/scripts");
const names = [...new Glob("**/*.txt").scanSync(folder)].sort();

for (const release of ["redis-7.2", "redis-8.8", "valkey-9.1"] as const)
  withRedis("the real server answers as in", (redis) => testScriptsOf(release, redis), { release });

function testScriptsOf(release: Release, redis: () => RedisServer): void {
  for (const name of names.filter((each) => dirname(each) === (release === "redis-7.2" ? "." : release))) {
    test(name, async () => {
      const path = join(folder, name);
      const script = readFileSync(path, "utf8");
      const connect = (): Promise<SocketTarget> =>
        SocketTarget.connect("redis-server", { path: redis().socketPath });
      // One after the other on one server: the second finds no data of the first.
      const [resp2, resp3] = [await connect(), await connect()];
      await resp3.exchange([["SELECT", "1"]]);
      const actual = await replay(script, { resp2, resp3 });
      await Promise.all([resp2.close(), resp3.close()]);
      if (process.env["UPDATE"] !== undefined) writeFileSync(path, actual);
      else expect(actual).toBe(script);
    });
  }
}

describe("vlot answers as in", () => {
  for (const name of names) {
    test(name, async () => {
      const script = readFileSync(join(folder, name), "utf8");
      const targets = { resp2: new InProcessTarget(), resp3: new InProcessTarget() };
      expect(await replay(script, targets)).toBe(script);
    });
  }
});
