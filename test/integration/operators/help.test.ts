// `vlot --help` fits one screen on a terminal, and lists every option elsewhere.

import { expect } from "bun:test";
import { options } from "../../../src/config/options.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

scenario("--help fits one screen on a terminal, and lists every option in a pipe", async (place) => {
  const { output: full, status } = await runVlot(place, ["--help"]);
  expect(status).toBe(0);
  expect(options.filter(({ name }) => !full.includes(`\n  --${name} `))).toEqual([]);

  const short = await onTerminal(place, ["--help"], (text) => /vlot help options.*\n/.test(text));
  const lines = short.trimEnd().split("\n");
  // The prompt takes the 24th line.
  expect(lines.length).toBeLessThanOrEqual(23);
  expect(lines.filter(({ length }) => length > 80)).toEqual([]);
  const opening = lines.slice(0, 8).join("\n");
  expect(opening).toMatch(/vlot demo.*--init.*vlot token.*--bootstrap-expect 3/s);
  expect(full).toStartWith(opening);
  const subcommands = [...full.matchAll(/^ {7}vlot (\w+) /gm)].map(([, name]) => name);
  expect(subcommands).toContain("restore");
  expect(subcommands.filter((name) => !new RegExp(`^  (and .*)?\\b${name}\\b`, "m").test(short))).toEqual([]);

  expect(await onTerminal(place, ["help", "options"], ({ length }) => length >= full.length)).toBe(full);
});

async function onTerminal(
  place: Place,
  args: readonly string[],
  isComplete: (text: string) => boolean,
): Promise<string> {
  let printed = "";
  const data = (_: Bun.Terminal, bytes: Uint8Array): void => {
    printed += Buffer.from(bytes).toString().replaceAll("\r", "");
  };
  const child = Bun.spawn([vlotExecutable(), ...args], { terminal: { cols: 80, rows: 24, data } });
  expect(await place.adopt(child).exited).toBe(0);
  await until("the end of the help", () => isComplete(printed));
  return printed;
}
