// The console in a browser, on a cluster with two shards.

import { expect } from "bun:test";
import { chromiumPath, openPage } from "../../support/browser.ts";
import { freePortRow } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

if (chromiumPath !== null)
  long(scenario)("a shard's row opens that shard, and its backup says what it holds", async (place) => {
    const port = freePortRow(4);
    const flags = ["--processes", "2", "--init", "--metrics-port", String(port + 2)];
    new VlotProcess(place, { name: "machine", port, flags }).launch();
    const hasShards = async () => {
      const { status, output } = await runVlot(place, ["status", `127.0.0.1:${port}`, "--json"]);
      return status === 0 && JSON.parse(output).shards?.filter(({ slots }) => slots !== "").length === 2;
    };
    await until("both shards to have their slots", hasShards);

    const { page, complaints } = await openPage(place, `http://127.0.0.1:${port + 2}/`);
    const says = (text) => page.getByText(text).first().waitFor();
    await says("Nodes of shard 1");
    await page.getByRole("button", { name: "Open shard 2" }).click();
    await says("Nodes of shard 2");
    const nodes = page.locator("section", { hasText: "Nodes of shard 2" });
    expect(await nodes.innerText()).toContain(`127.0.0.1:${port + 1}`);
    expect(await nodes.innerText()).not.toContain(`127.0.0.1:${port}`);

    await page.getByRole("button", { name: "Download this shard" }).click();
    await says("Download shard 2 of 2?");
    await says("is not a backup of the cluster");
    expect(complaints).toEqual([]);
  });
