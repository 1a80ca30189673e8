// The console in a browser, on the built executable: somebody finds out that the leader has died, and mends the cluster.

import { expect } from "bun:test";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { chromiumPath, openPage } from "../../support/browser.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { waitMs } from "../../../src/web/console/sessions.ts";
import { until } from "../../support/until.ts";

/** What a user may call a key, and a browser must not take for more than that. */
const hostileKey = '<img src="/icon.svg" onerror="document.title = 1">';

if (chromiumPath !== null)
  scenario("somebody mends a cluster whose leader has died, in a browser", async (place) => {
    const ports = new Map<string, number>();
    const envOf = (name: string): Record<string, string> => {
      if (!ports.has(name)) ports.set(name, freePorts(1)[0]!);
      return { VLOT_METRICS_PORT: String(ports.get(name)) };
    };
    const password = "secret";
    const cluster = await Cluster.form(place, 3, { envOf, password });
    const dead = await cluster.leader();
    const [asked, other] = cluster.others(dead) as [VlotProcess, VlotProcess];
    await dead.ask("SET", hostileKey, "x".repeat(100_000));

    const { page, complaints } = await openPage(place, `http://127.0.0.1:${ports.get(asked.name)}/`);
    const says = (text: string | RegExp): Promise<unknown> =>
      until(`the page says ${String(text)}`, () => page.getByText(text).first().isVisible());
    await logIn(page, "guessed");
    await says("There is no such user, or the password is wrong.");
    await Bun.sleep(waitMs);
    await logIn(page, password);
    await says("Writes work");
    await says(`${dead.address} is the leader, 3 of 3 nodes answer.`);
    await says(hostileKey);

    await dead.kill();
    await says(/^Writes work, but/);
    await says(`${dead.address} does not answer (ECONNREFUSED). If one more node fails, writes fail.`);

    const added = await cluster.grow();
    await choose(page, dead, "Replace it with a new node");
    await page.getByLabel("Address of the new node").fill(added.address);
    await page.getByLabel("Its password").fill(password);
    await page.getByRole("button", { name: "Replace" }).click();
    await says(/^127\.0\.0\.1:\d+ is the leader, 3 of 3 nodes answer\.$/);
    await says(added.address);
    expect(await page.getByText(dead.address, { exact: true }).count()).toBe(0);

    const leader = await cluster.leader();
    const next = leader === asked ? other : asked;
    await choose(page, next, "Make it the leader");
    await page.getByRole("button", { name: "Transfer leadership" }).click();
    await says(`${next.address} is the leader, 3 of 3 nodes answer.`);

    await choose(page, added, "Remove it");
    await says("Then 2 nodes are left, and writes fail if any node fails.");
    await page.getByRole("button", { name: "Remove", exact: true }).click();
    await says(`${next.address} is the leader, 2 of 2 nodes answer.`);

    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Download a backup" }).click();
    await page.getByRole("button", { name: "Download", exact: true }).click();
    const file = join(place.folder, "backup.vlot");
    await (await download).saveAs(file);
    const restored = await runVlot(place, ["restore", file, "--dir", join(place.folder, "restored")]);
    expect(restored).toMatchObject({ status: 0 });
    expect(await page.locator("main img").count()).toBe(0);

    await other.kill();
    await says("Writes fail");
    await says("There is no majority: 1 of 2 nodes answer, and 2 are needed. Reads and writes fail.");
    expect(await page.getByRole("button", { name: "Change" }).count()).toBe(0);
    expect(complaints).toEqual([]);
  });

async function logIn(page: Page, password: string): Promise<void> {
  await page.getByLabel("Password").fill(password);
  await page.getByRole("button", { name: "Log in" }).click();
}

async function choose(page: Page, node: VlotProcess, what: string): Promise<void> {
  await page.getByRole("button", { name: `Change ${node.address}` }).click();
  await page.getByRole("button", { name: what }).click();
}
