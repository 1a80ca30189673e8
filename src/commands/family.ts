// Commands that differ in a few facts, declared as one table.

import { type DataCommand, dataCommand, type Declaration } from "../engine/command.ts";

type Facts = Declaration<DataCommand>;

/** One command for each of `members`, which have the facts that `shared` lacks. */
export function commandFamily<Shared extends keyof Facts>(
  shared: Pick<Facts, Shared>,
  members: readonly Omit<Facts, NoInfer<Shared>>[],
): readonly DataCommand[] {
  return members.map((member) => dataCommand({ ...shared, ...member } as Facts));
}
