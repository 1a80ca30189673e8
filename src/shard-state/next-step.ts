// The next step of the source's leader in a slot migration, derived from its own log and the target's last answer. The leader
// keeps no essential state in memory: a new leader finds the same facts in both logs, and continues from there.

import type { IncomingStatus, OutgoingMigration } from "./migration.ts";

/** The source's progress in copying and freeing the keys. */
export interface Work {
  /** What is left to copy: `all` during the first pass over all keys, `little` when the rest fits in one piece. */
  readonly left: "all" | "much" | "little" | "nothing";
  /** The target has not answered for a long time. */
  readonly isTargetSilent: boolean;
  /** No key of the slots is left here. */
  readonly isFreed: boolean;
}

export type Step =
  /** A request to the target, which answers with its status of the migration. */
  | { readonly kind: "tell"; readonly word: "prepare" | "piece" | "accept" | "refuse" | "forget" }
  /** An entry of the source's own log. */
  | { readonly kind: "log"; readonly word: "fence" | "release" | "lift" | "cancel" | "end" }
  /** Frees some of the keys that now belong to the target. */
  | { readonly kind: "free" }
  /** The target cannot take the slots yet. */
  | { readonly kind: "wait" };

const tell = (word: Extract<Step, { kind: "tell" }>["word"]): Step => ({ kind: "tell", word });
const log = (word: Extract<Step, { kind: "log" }>["word"]): Step => ({ kind: "log", word });

type OutgoingState = Pick<OutgoingMigration, "stage" | "isGivenUp">;

/** `told` is the target's last status; null until this leader has received one. */
export function nextStep({ stage, isGivenUp }: OutgoingState, told: IncomingStatus | null, work: Work): Step {
  switch (stage) {
    case "copying":
      if (told === null) return tell("prepare");
      if (told.stage === "unready") return { kind: "wait" };
      if (told.stage !== "staging") return log("cancel");
      return work.left === "little" || work.left === "nothing" ? log("fence") : tell("piece");
    case "fenced":
      // No timeout may lift the fence without the target's answer: it may have accepted just now.
      if (told === null) return tell("prepare");
      if (told.stage === "accepted") return log("release");
      if (told.stage === "refused") return log("lift");
      // A later leader has finished the migration, so this node is no longer the leader.
      if (told.stage !== "staging") return { kind: "wait" };
      if (isGivenUp) return tell("refuse");
      return work.left === "nothing" ? tell("accept") : tell("piece");
    case "released":
      if (!work.isFreed) return { kind: "free" };
      return told?.stage === "gone" ? log("end") : tell("forget");
    case "cancelled":
      // The target can no longer accept: it has refused, or the slots were never fenced. So a silent target need not block them.
      if (told?.stage === "gone" || work.isTargetSilent) return log("end");
      return told?.stage === "refused" ? tell("forget") : tell("refuse");
  }
}
