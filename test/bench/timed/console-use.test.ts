// What it costs that somebody looks at the console: next to nothing, on each of the nodes.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { processorSeconds } from "../../support/processor-use.ts";
import { scenario } from "../../support/scenario.ts";

/** As the page does. */
const lookMs = 2000;
const watchedMs = 6000;
const watchesMax = 8;
/** Of one core. Some 0.007 on the node that is asked, and half of it on the others, once the program is compiled. */
const coreShareMax = 0.01;

scenario("somebody who looks at the console takes less than a hundredth of a core", async (place) => {
  const ports = freePorts(3);
  const envOf = (name: string): Record<string, string> => ({
    VLOT_METRICS_PORT: String(ports[Number(name.slice(1)) - 1]),
  });
  const { nodes } = await Cluster.form(place, 3, { envOf });
  const ask = async (path: string, token = ""): Promise<unknown> => {
    const response = await fetch(`http://127.0.0.1:${ports[0]}/console/${path}`, {
      method: "POST",
      headers: { "content-type": "application/json", "x-vlot-session": token },
      body: "{}",
    });
    expect(response.status).toBe(200);
    return response.json();
  };
  const { token } = (await ask("login")) as { readonly token: string };

  const sharesWhile = async (look: () => Promise<unknown>): Promise<number[]> => {
    const before = nodes.map(processorSeconds);
    const startedNs = Bun.nanoseconds();
    for (let ms = 0; ms < watchedMs; ms += lookMs) {
      await look();
      await Bun.sleep(lookMs);
    }
    const seconds = (Bun.nanoseconds() - startedNs) / 1e9;
    return nodes.map((node, at) => (processorSeconds(node) - (before[at] ?? 0)) / seconds);
  };
  let most = 1;
  // A slow machine takes longer to compile the program.
  for (let watch = 0; watch < watchesMax && most >= coreShareMax; watch++) {
    let looks = 0;
    const seen = await sharesWhile(() =>
      Promise.all([ask("look", token), ask("keys", token), looks++ % 2 === 0 && ask("activity", token)]),
    );
    const unseen = await sharesWhile(() => Promise.resolve());
    most = Math.max(...seen.map((share, at) => share - (unseen[at] ?? 0)));
  }
  expect(most).toBeLessThan(coreShareMax);
});
