// What the console says on the built executable when something is wrong with a machine, rather than with a process.

import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { SmallDisk } from "../../support/small-disk.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { canSetWallClocks, WallClocks } from "../../support/wall-clock.ts";
import type { ConsoleView } from "../../../src/web/console/console-view.ts";
import { textOf } from "../../../src/web/console/page/dom.ts";
import { findingsView, headlineView } from "../../../src/web/console/page/overview.ts";

/** The console of the node at this port, as its page reads at the top. */
class ConsoleReader {
  readonly #url: string;
  #token = "";

  constructor(port: number) {
    this.#url = `http://127.0.0.1:${port}/console/`;
  }

  /** Waits until it says that. */
  async untilItSays(text: string): Promise<void> {
    this.#token ||= (await this.#ask<{ readonly token: string }>("login")).token;
    await until(text, async () => {
      const view = await this.#ask<ConsoleView>("look");
      return [headlineView(view), ...findingsView(view.findings)].map(textOf).join(" ").includes(text);
    });
  }

  async #ask<Answer>(name: string): Promise<Answer> {
    const headers = { "content-type": "application/json", "x-vlot-session": this.#token };
    const response = await fetch(this.#url + name, { method: "POST", headers, body: "{}" });
    return response.json() as Promise<Answer>;
  }
}

long(scenario)("the console names the wrong clock, and the full disks that stop writes", async (place) => {
  const names = ["n1", "n2", "n3"];
  const disks = new Map(names.map((name) => [name, new SmallDisk(place, name, "EFBIG")]));
  const clocks = canSetWallClocks ? new WallClocks(place) : null;
  const ports = freePorts(names.length);
  const cluster = await Cluster.form(place, names.length, {
    flags: disks.get("n1")?.flags ?? [],
    envOf: (name) => ({
      VLOT_METRICS_PORT: String(ports[names.indexOf(name)]),
      ...clocks?.envOf(name),
    }),
  });
  const page = new ConsoleReader(ports[0]!);
  await page.untilItSays("3 of 3 nodes answer.");

  const [, second, third] = cluster.nodes as [VlotProcess, VlotProcess, VlotProcess];
  if (clocks !== null) {
    clocks.set("n2", 3600);
    await page.untilItSays(`The clock of ${second.address} is 1 hour ahead of the other nodes.`);
    clocks.set("n2", 0);
  }

  for (const node of cluster.nodes.slice(1)) disks.get(node.name)?.fill(node);
  const write = async (): Promise<boolean> =>
    String(await (await cluster.leader()).ask("SET", `key:${Math.random()}`, "x".repeat(200_000))) === "OK";
  await until("writes are refused", async () => !(await write()));
  await page.untilItSays("Writes fail");
  await page.untilItSays("Free disk space on");
  for (const node of cluster.nodes.slice(1)) disks.get(node.name)?.clear(node);
  await until("writes go on", write);
  await page.untilItSays("Writes work");

  // Two of three are a majority, and one of them stands still most of the time.
  const leader = await cluster.leader();
  const [away, slow] = [third, second, cluster.nodes[0]!].filter((node) => node !== leader) as [
    VlotProcess,
    VlotProcess,
  ];
  await away.kill();
  const slowing = setInterval(() => {
    slow.pause();
    setTimeout(() => slow.resume(), 250);
  }, 300);
  const writing = setInterval(() => void leader.ask("SET", "k", "v").catch(() => undefined), 50);
  await page.untilItSays(`Writes wait for ${slow.address}, which is too slow`);
  clearInterval(slowing);
  clearInterval(writing);
});
