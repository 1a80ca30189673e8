// Limits with which a few small values make a slot migration stepwise, and a short collection is a large key.

import type { MigrationLimits } from "../../src/coordination/stepwise-copy.ts";

export const tinyMigrationLimits: MigrationLimits = {
  largeKeyBytes: 96,
  keysMax: 0,
  bytesMax: 0,
  pieceKeys: 30,
  pieceBytes: 4000,
};
