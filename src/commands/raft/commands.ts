// The family of RAFT.* commands.

import { activityCommand } from "./activity.ts";
import { gatewayCommand } from "./gateway.ts";
import { optionsCommand } from "./options.ts";
import { restartCommand } from "./restart.ts";
import { witnessCommands } from "./witness.ts";
import type { Command } from "../../engine/command.ts";
import { bootstrapCommands } from "./bootstrap.ts";
import { haltCommands } from "./halt.ts";
import { inspectionCommands } from "./inspection.ts";
import { membershipCommands } from "./membership.ts";
import { peerCommands } from "./peer.ts";
import { slotSizesCommand } from "./slot-sizes.ts";
import { snapshotCommands } from "./snapshot.ts";

export const raftCommands: readonly Command[] = [
  ...membershipCommands,
  ...inspectionCommands,
  ...peerCommands,
  gatewayCommand,
  ...snapshotCommands,
  ...bootstrapCommands,
  ...haltCommands,
  restartCommand,
  optionsCommand,
  slotSizesCommand,
  activityCommand,
  ...witnessCommands,
];
