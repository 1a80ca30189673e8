// What the leader of a move's source does next, by what its own log says and what the target's log has said last. It keeps nothing
// in mind that matters: whoever leads next finds the same in both logs, and goes on from there.

import type { IncomingStatus, OutgoingMigration } from "./migration.ts";

/** How far the source has got with its keys. */
export interface Work {
  /** What is left to copy: `all` while the first copy of everything is under way, `little` when the rest takes one more piece. */
  readonly left: "all" | "much" | "little" | "nothing";
  /** The target has not answered for long. */
  readonly isTargetSilent: boolean;
  /** No key of the slots is left here. */
  readonly isFreed: boolean;
}

export type Step =
  /** Something to say to the target, which answers how the move stands there. */
  | { readonly kind: "tell"; readonly word: "prepare" | "piece" | "accept" | "refuse" | "forget" }
  /** An entry of the source's own log. */
  | { readonly kind: "log"; readonly word: "fence" | "release" | "lift" | "cancel" | "end" }
  /** Frees some of the keys that are the target's now. */
  | { readonly kind: "free" }
  /** The target has no room for the slots yet. */
  | { readonly kind: "wait" };

const tell = (word: Extract<Step, { kind: "tell" }>["word"]): Step => ({ kind: "tell", word });
const log = (word: Extract<Step, { kind: "log" }>["word"]): Step => ({ kind: "log", word });

type OutgoingState = Pick<OutgoingMigration, "stage" | "isGivenUp">;

/** `told` is null while this leader has yet to hear from the target. */
export function nextStep({ stage, isGivenUp }: OutgoingState, told: IncomingStatus | null, work: Work): Step {
  switch (stage) {
    case "copying":
      if (told === null) return tell("prepare");
      if (told.stage === "unready") return { kind: "wait" };
      if (told.stage !== "staging") return log("cancel");
      return work.left === "little" || work.left === "nothing" ? log("fence") : tell("piece");
    case "fenced":
      // No time is long enough to lift the fence without the target's word: it may have accepted just now.
      if (told === null) return tell("prepare");
      if (told.stage === "accepted") return log("release");
      if (told.stage === "refused") return log("lift");
      // Some other leader has done it all, and this one leads no more.
      if (told.stage !== "staging") return { kind: "wait" };
      if (isGivenUp) return tell("refuse");
      return work.left === "nothing" ? tell("accept") : tell("piece");
    case "released":
      if (!work.isFreed) return { kind: "free" };
      return told?.stage === "gone" ? log("end") : tell("forget");
    case "cancelled":
      // Nothing can be accepted any more: the target has refused, or nothing was ever fenced. If it is lost the slots may go elsewhere.
      if (told?.stage === "gone" || work.isTargetSilent) return log("end");
      return told?.stage === "refused" ? tell("forget") : tell("refuse");
  }
}
