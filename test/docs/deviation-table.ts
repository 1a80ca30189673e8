// Generates the table of docs/reference/guarantees.md from the deviations that the simulator accepts.

import { acceptedDeviations, deviations } from "../sim/all-features/deviations.ts";
import { tableOf } from "./markdown.ts";

export function deviationTable(): string {
  const rows = Object.entries(deviations).flatMap(([name, text]) =>
    acceptedDeviations
      .filter(({ deviation }) => deviation === name)
      .map(({ cause }, at) => [at === 0 ? text : "", cause]),
  );
  return tableOf(["a client gets", "cause"], rows);
}
