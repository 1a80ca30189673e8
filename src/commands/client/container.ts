// CLIENT: the container, its help, and the list of what it holds.

import { type Command, containerCommand } from "../../engine/command.ts";
import { helpSubcommand } from "../help.ts";
import { clientHoldingCommands } from "./holding.ts";
import { clientIdentityCommands } from "./identity.ts";
import { clientModeCommands } from "./modes.ts";
import { clientSelectionCommands } from "./selection.ts";
import { clientTrackingCommands } from "./tracking.ts";

const help = helpSubcommand({ container: "client", group: "connection" });

export const clientCommands: readonly Command[] = [
  containerCommand({
    name: "client",
    summary: "Inspects and controls the connections to this node.",
    since: "2.4.0",
    group: "connection",
    subcommands: [
      ...clientIdentityCommands,
      ...clientModeCommands,
      ...clientSelectionCommands,
      ...clientTrackingCommands,
      ...clientHoldingCommands,
      help,
    ],
  }),
];
