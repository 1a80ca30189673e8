// The commands on Bloom filters.

import type { Command } from "../../engine/command.ts";
import { addingCommands } from "./adding.ts";
import { readingCommands } from "./reading.ts";
import { transferCommands } from "./transfer.ts";

export const bloomCommands: readonly Command[] = [...addingCommands, ...readingCommands, ...transferCommands];
