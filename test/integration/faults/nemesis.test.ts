// A short run of the nemesis on the built executable (test/nemesis): processes killed and paused, lines cut, members coming
// and going, all at once, and every answer judged. `SEED=42 bun test nemesis` draws the same faults again; the long run
// is `bun run nemesis -- --minutes 10`.

import { expect } from "bun:test";
import { runAllFeatures } from "../../nemesis/all-features-run.ts";
import { schedules } from "../../nemesis/hands.ts";
import { NemesisRun } from "../../nemesis/nemesis-run.ts";
import { long, sized } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";

const seed = Number(process.env["SEED"] ?? 1);

for (const isProxied of sized({ quick: [true], long: [false, true] })) {
  const how = isProxied ? "through followers" : "at the leader";
  scenario(
    `nothing is lost, done twice, or read too late under faults of all kinds, ${how} (SEED=${seed})`,
    async (place) => {
      const run = new NemesisRun({
        place,
        nodes: 3,
        seed,
        isProxied,
        schedules,
        durationMs: 4000,
        chapterMs: 4000,
        clients: 8,
        // Many faults, not many commands, are what this is for.
        clientPauseMs: 5,
        pace: { holdMs: [100, 1200], restMs: [50, 600] },
      });
      await run.run();
      expect(run.findings.list).toEqual([]);
      expect(run.undecided).toEqual([]);
      // Otherwise nothing was tried.
      expect(run.faults.length).toBeGreaterThan(3);
      expect(run.statistics.outcomes.get("answered")).toBeGreaterThan(200);
    },
  );
}

long(scenario)(
  `the simulator's clients get the specification's replies from gateways and nodes (SEED=${seed})`,
  async (place) => {
    const { counts, findings } = await runAllFeatures({
      place,
      seed,
      schedules,
      durationMs: sized({ quick: 4000, long: 15_000 }),
    });
    expect(findings).toEqual([]);
    expect(counts.faults).toBeGreaterThan(0);
    expect(counts.writes).toBeGreaterThan(20);
  },
);
