// Planted bugs of the takeover of a lost shard's slots.

import type { Mutant } from "./mutant.ts";

export const takeovers: readonly Mutant[] = [
  {
    name: "takeover-by-backup",
    summary: "the new shard takes the slots that the lost one had in the backup",
    isAboutTakeovers: true,
    edits: [
      {
        file: "shard-state/takeover-plan.ts",
        find: "const isOpen = isReplaced(owner) ||",
        replace: 'const isOpen = isReplaced(sources[source]?.id ?? "") || isReplaced(owner) ||',
      },
    ],
  },
  {
    name: "takeover-lifts-every-fence",
    summary: "a survivor serves a fenced slot again that the lost shard had passed on",
    isAboutTakeovers: true,
    edits: [
      {
        file: "shard-state/takeover.ts",
        find: "if (hasSlot(outgoing.slots, slot)) shard.table.set(slot, id, run.epoch);",
        replace: "if (hasSlot(outgoing.slots, slot)) shard.table.set(slot, shard.id, run.epoch);",
      },
    ],
  },
  {
    name: "takeover-keeps-fence",
    summary: "a slot that was fenced for the lost shard stays fenced",
    isAboutTakeovers: true,
    edits: [
      {
        file: "shard-state/takeover.ts",
        find: "decideFence(shard, outgoing, [successor, ...owners]);",
        replace: "void [decideFence, owners];",
      },
    ],
  },
  {
    name: "old-shard-serves-first",
    summary: "a restarted shard serves before it has asked whether it was replaced",
    isAboutTakeovers: true,
    edits: [
      {
        file: "coordination/sharding.ts",
        find: "if (this.lostShards.isHolding &&",
        replace: "if (false &&",
      },
    ],
  },
  {
    name: "old-shard-not-told",
    summary: "the survivors do not tell a shard that was cut off that it is lost",
    isAboutTakeovers: true,
    edits: [
      {
        file: "coordination/lost-shard-watch.ts",
        find: "if (shard.lost.size > 0) this.#notifyLost",
        replace: "if (shard.lost.size < 0) this.#notifyLost",
      },
    ],
  },
];
