// An executable that is replaced or removed while nodes run it, as every upgrade does: they go on, and the processes that they start
// are of their own version, not of whatever lies there by then.

import { describe, expect } from "bun:test";
import { chmodSync, copyFileSync, existsSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { vlotExecutable } from "../../support/executable.ts";
import { freePorts } from "../../support/free-ports.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { VlotProcess } from "../../support/vlot-process.ts";
import { sized } from "../../support/long-tests.ts";

/** What is done to the file `running`; `other` is another version. */
const ways: Readonly<Record<string, (running: string, other: string) => void>> = {
  removed: (running) => rmSync(running),
  "moved away": (running) => renameSync(running, `${running}.old`),
  "replaced by a package manager": (running, other) => renameSync(other, running),
  "copied over": (running, other) => {
    // `cp -f`, for a file that is being run cannot be written to.
    rmSync(running);
    copyFileSync(other, running);
  },
};

describe("an executable that nodes run", () => {
  for (const way of sized({ quick: ["removed", "replaced by a package manager"], long: Object.keys(ways) }))
    scenario(`can be ${way}: they compact and back up as before`, async (place) => {
      const running = join(place.folder, "vlot");
      copyFileSync(vlotExecutable(), running);
      const other = join(place.folder, "other");
      writeFileSync(other, `#!/bin/sh\ntouch ${place.folder}/other-ran\n`);
      chmodSync(other, 0o755);
      const [port = 0, secondPort = 0] = freePorts(2);
      const node = new VlotProcess(place, { name: "n1", port, flags: ["--init"], executable: running });
      await node.start();
      ways[way]!(running, other);

      expect(await node.ask("SET", "k", "v")).toBe("OK");
      expect(await node.ask("SAVE")).toBe("OK");
      expect(await node.ask("EVAL", "return redis.call('GET', KEYS[1])", "1", "k")).toBe("v");
      // Links between nodes take a thread, whose program is in the executable.
      const second = new VlotProcess(place, { name: "n2", port: secondPort });
      await second.start();
      expect(await second.ask("RAFT.CLUSTER", "JOIN", node.address)).toBe("OK");
      const backup = await runVlot(place, ["backup", node.address, "all.rdb", "--rdb"]);
      expect([backup.status, backup.errors]).toEqual([0, ""]);
      expect(String(await node.ask("INFO", "server"))).toContain(`executable:${running}\r\n`);
      expect([node.ending, existsSync(`${place.folder}/other-ran`)]).toEqual([null, false]);
      expect(node.log).not.toContain("The heartbeat thread has exited");
    });
});
