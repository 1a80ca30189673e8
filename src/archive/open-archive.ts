// The archive that a node's options or a subcommand's flags name.

import { readFileSync } from "node:fs";
import type { Environment } from "../base/environment.ts";
import { messageOf } from "../base/message-of.ts";
import type { Config } from "../config/config.ts";
import { openStore } from "../object-store/open-store.ts";
import { ArchiveError } from "./archive-error.ts";
import { type KeyRing, noKey, parseKeyRing } from "./envelope.ts";
import type { Archive } from "./shard-archive.ts";

export interface ArchiveSettings {
  readonly url: string;
  /** "" for none, as is `keyFile`. */
  readonly endpoint: string;
  readonly keyFile: string;
  readonly env: Environment;
}

/** The leader compresses everything that clients write, so speed counts more than size. */
const compressionLevel = 1;

/** The settings in a node's options. */
export function archiveSettingsOf(config: Config, env: ArchiveSettings["env"]): ArchiveSettings {
  return {
    url: Buffer.from(config.get("archive-url"), "latin1").toString(),
    endpoint: config.get("archive-endpoint"),
    keyFile: config.get("archive-key-file"),
    env,
  };
}

/** Reads the key file, and sends no request. Throws ArchiveError or StoreError. */
export function openArchive(
  { url, endpoint, keyFile, env }: ArchiveSettings,
  fillRandom: Archive["fillRandom"],
): Archive {
  return {
    store: openStore(url, { endpoint, env }),
    keys: keyFile === "" ? [noKey] : keysIn(keyFile),
    fillRandom,
    compress: (bytes) => Bun.zstdCompress(bytes, { level: compressionLevel }),
  };
}

function keysIn(path: string): KeyRing {
  let text: string;
  try {
    text = readFileSync(path, "latin1");
  } catch (error) {
    throw new ArchiveError("WRONG_KEY", `cannot read the archive's key file: ${messageOf(error)}`, {
      cause: error,
    });
  }
  return parseKeyRing(text, path);
}
