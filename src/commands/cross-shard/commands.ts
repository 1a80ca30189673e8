// The internal commands by which shards act as one server.

import type { Command } from "../command.ts";
import { changesCommand } from "./changes.ts";
import { decisionCommands } from "./decisions.ts";
import { keysCommand } from "./key-counts.ts";
import { figuresCommand } from "./other-shards.ts";
import { prepareCommand } from "./prepare.ts";
import { quiesceCommand } from "./quiesce.ts";
import { crossShardReadCommands } from "./reads.ts";
import { scanStepCommand } from "./scan.ts";

export const crossShardCommands: readonly Command[] = [
  prepareCommand,
  ...decisionCommands,
  ...crossShardReadCommands,
  changesCommand,
  figuresCommand,
  keysCommand,
  quiesceCommand,
  scanStepCommand,
];
