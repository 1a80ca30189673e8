// The search commands. The expected replies follow Redis' documentation: no server with the module is compared.

import { expect, test } from "bun:test";
import { replay } from "../differential/reply-script.ts";
import { InProcessTarget } from "../differential/targets/in-process-target.ts";

test("commands answer as in replies.txt", async () => {
  const script = await Bun.file(`${import.meta.dir}/replies.txt`).text();
  expect(await replay(script, { resp2: new InProcessTarget(), resp3: new InProcessTarget() })).toBe(script);
});
