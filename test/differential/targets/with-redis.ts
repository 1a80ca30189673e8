// Tests that need a real redis-server, which runs while they do.

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { pathOfRelease, type RedisOptions, RedisServer } from "./redis-server.ts";

/**
 * A suite whose tests may ask for the server while they run. If it needs a release that is missing, it is left out and a line says so.
 * If any version will do and there is none, one test in its place says so; with REQUIRE_REDIS set that test fails.
 */
export function withRedis(
  title: string,
  define: (redis: () => RedisServer) => void,
  options: RedisOptions = {},
): void {
  const { release = "any" } = options;
  const isMissing = pathOfRelease(release) === null;
  if (isMissing && release !== "any") return console.log(`LEFT OUT, there is no ${release}: ${title}`);
  describe(release === "any" ? title : `${title} [${release}]`, () => {
    if (isMissing) {
      test("redis-server is not on the PATH: nothing to compare with", () => {
        expect(process.env["REQUIRE_REDIS"]).toBeUndefined();
      });
      return;
    }
    let redis: RedisServer | null = null;
    beforeAll(async () => {
      redis = await RedisServer.start(options);
    });
    afterAll(() => redis?.stop());
    define(() => {
      if (redis === null) throw new Error("redis-server has not been started yet");
      return redis;
    });
  });
}
