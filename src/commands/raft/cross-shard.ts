// The internal commands by which shards act as one server.

import type { Command } from "../../engine/command.ts";
import { tryCommand } from "../../shard-entries/cross-shard/try.ts";
import { awaitCommand, lastIdCommand } from "../waiting/await.ts";
import { reservationCommands } from "../waiting/reservations.ts";
import { changesCommand } from "./changes.ts";
import { decisionCommands } from "../../shard-entries/cross-shard/decisions.ts";
import { keysCommand } from "../keys/shard-counts.ts";
import { figuresCommand } from "../server/other-shards.ts";
import { prepareCommand } from "../../shard-entries/cross-shard/prepare.ts";
import { quiesceCommand } from "../../shard-entries/cross-shard/quiesce.ts";
import { crossShardReadCommands } from "../../shard-entries/cross-shard/reads.ts";
import { scanStepCommand } from "../keys/shard-scan.ts";

export const crossShardCommands: readonly Command[] = [
  prepareCommand,
  tryCommand,
  ...decisionCommands,
  ...crossShardReadCommands,
  awaitCommand,
  lastIdCommand,
  ...reservationCommands,
  changesCommand,
  figuresCommand,
  keysCommand,
  quiesceCommand,
  scanStepCommand,
];
