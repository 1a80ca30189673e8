// A `dir` that is one folder off: the node says where the data are, and no empty cluster is founded beside them by mistake.

import { expect } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "../../support/free-ports.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

/** A node whose directory is `name` in the folder of the test. */
function nodeIn(place: Place, name: string): VlotProcess {
  const [port = 0] = freePorts(1);
  return new VlotProcess(place, { name, port });
}

scenario("data one folder away are found, and nothing is begun beside them", async (place) => {
  const above = join(place.folder, "lib");
  mkdirSync(above);
  for (const name of ["file", "another"]) writeFileSync(join(above, name), "");
  const right = nodeIn(place, "lib/data");
  await right.start(["--init"]);
  expect(await right.ask("SET", "k", "v")).toBe("OK");
  const backup = await runVlot(place, ["backup", right.address, "all.vlot"]);
  expect(backup.status).toBe(0);
  await right.stop();

  for (const name of ["lib", "lib/data/node"]) {
    const wrong = nodeIn(place, name);
    const begin = [
      ["--init"],
      ["--join", "127.0.0.1:1"],
      ["--bootstrap-expect", "2", "--join", "127.0.0.1:1,127.0.0.1:2"],
    ];
    for (const flags of begin) {
      wrong.launch(flags);
      expect([flags, await wrong.exited]).toEqual([flags, 3]);
    }
    for (const command of ["restore", "import"]) {
      const { status, errors } = await runVlot(place, [command, "all.vlot", "--dir", wrong.directory]);
      expect([command, status, errors]).toEqual([
        command,
        3,
        expect.stringContaining(`--dir ${right.directory},`),
      ]);
    }
    await wrong.start();
    expect(wrong.log.split("\n").filter((line) => line.includes(`--dir ${right.directory},`)).length).toBe(4);
    for (const words of [["INIT"], ["JOIN", "127.0.0.1:1"]])
      expect(await wrong.ask("RAFT.CLUSTER", ...words)).toStartWith(`-ERR ${wrong.directory} `);
    await wrong.stop();
  }

  await right.start();
  expect(await right.ask("GET", "k")).toBe("v");
  await right.stop();
  const other = nodeIn(place, "lib/new");
  await other.start(["--init"]);
  expect(await other.ask("DBSIZE")).toBe(0);
  const meant = nodeIn(place, "lib");
  await meant.start();
  expect(await meant.ask("CONFIG", "SET", "new-beside-data", "yes")).toBe("OK");
  expect(await meant.ask("RAFT.CLUSTER", "INIT")).toStartWith("OK ");
});
