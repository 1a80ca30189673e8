// Planted bugs that need two features at once. The history with all features has no rule for any one of them.

import type { Edit, Mutant } from "./mutant.ts";

function mutant(name: string, summary: string, ...edits: readonly Edit[]): Mutant {
  return { name, summary, histories: "allFeatures", edits };
}

export const betweenFeatures: readonly Mutant[] = [
  mutant("stopped-script-stays", "an operation that a limit stops keeps its earlier writes", {
    file: "engine/slots/attempt-runner.ts",
    find: "if (isKept || keyspace.savepoint === null) this.keep();",
    replace: "if (isKept || keyspace.savepoint === null || this.#limitError !== null) this.keep();",
  }),
  mutant("invalidation-lost", "a tracked key that changes is not invalidated", {
    file: "server/messaging/tracking.ts",
    find: "keyChanged(key: string, write: OwnWrite | null): void {",
    replace: "keyChanged(key: string, write: OwnWrite | null): void {\n    if (write === null) return;",
  }),
];
