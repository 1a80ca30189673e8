import { expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { systemClock } from "../../src/platform/system-clock.ts";

test("after() waits as long as it is told, be it longer than the runtime's timers can", async () => {
  const fired: string[] = [];
  const years = systemClock.after(2 ** 40, () => fired.push("years"));
  const weeks = systemClock.after(2 ** 31, () => fired.push("weeks"));
  await new Promise<void>((resolve) => void systemClock.after(50, resolve));
  years.cancel();
  weeks.cancel();
  expect(fired).toEqual([]);
});

test("after() gives the runtime no delay that makes it warn", () => {
  const script = `
    import { systemClock } from ${JSON.stringify(join(import.meta.dir, "../../src/platform/system-clock.ts"))};
    for (const delayMs of [-5, -Infinity, NaN]) systemClock.after(delayMs, () => console.log("fired"));
    systemClock.after(Infinity, () => console.log("never")).cancel();
  `;
  const { stdout, stderr } = Bun.spawnSync([process.execPath, "-e", script]);
  expect([stdout.toString(), stderr.toString()]).toEqual(["fired\n".repeat(3), ""]);
});

test("monotonicMs() counts the time in which the machine sleeps", () => {
  // As if it had slept for a day, where the system lets us say so.
  const asleep = ["unshare", "--user", "--time", "--fork", "--boottime", "86400", "--"];
  const canSleep = Bun.which("unshare") !== null && Bun.spawnSync([...asleep, "true"]).success;
  const module = join(import.meta.dir, "../../src/platform/system-clock.ts");
  const script = `
    import { readFileSync } from "node:fs";
    import { systemClock } from ${JSON.stringify(module)};
    const seconds = () => Number(readFileSync("/proc/uptime", "latin1").split(" ")[0]);
    console.log(seconds(), systemClock.monotonicMs() / 1000, seconds());
  `;
  const { stdout } = Bun.spawnSync([...(canSleep ? asleep : []), process.execPath, "-e", script]);
  const [before = 0, read = 0, after = 0] = stdout.toString().split(" ").map(Number);
  // Hundredths are cut off.
  expect(read).toBeGreaterThanOrEqual(before);
  expect(read).toBeLessThan(after + 0.02);
  if (canSleep) expect(read).toBeGreaterThan(86_400);
});

test("mayStandStill is true where the clock source is kvm-clock", () => {
  const path = "/sys/devices/system/clocksource/clocksource0/current_clocksource";
  expect(systemClock.mayStandStill).toBe(existsSync(path) && readFileSync(path, "latin1") === "kvm-clock\n");
});
