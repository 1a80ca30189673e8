// The archive that a node's options or a subcommand's flags name.

import { readFileSync } from "node:fs";
import type { Environment } from "../base/environment.ts";
import { messageOf } from "../base/message-of.ts";
import type { Config } from "../config/config.ts";
import type { ArchiveAccess } from "../config/copied-options.ts";
import { readAwsSettings } from "../object-store/aws-settings.ts";
import { openStore } from "../object-store/open-store.ts";
import { ArchiveError } from "./archive-error.ts";
import { noKey, parseKeyRing } from "./envelope.ts";
import type { Archive } from "./shard-archive.ts";

export interface ArchiveSettings {
  readonly url: string;
  /** "" for none, as is `keyFile`. */
  readonly endpoint: string;
  readonly keyFile: string;
  readonly env: Environment;
  /** Used for what the other fields leave out, if it is of the same URL. */
  readonly copied?: ArchiveAccess | null | undefined;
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
    copied: config.copied?.archive,
  };
}

/** Reads the key file, and sends no request. Throws ArchiveError or StoreError. */
export function openArchive(settings: ArchiveSettings, fillRandom: Archive["fillRandom"]): Archive {
  const { env, keyFile, url } = settings;
  const { aws, endpoint, keys } = withCopied(settings);
  return {
    store: openStore(url, { endpoint, env, fallback: aws }),
    keys: keys === null ? [noKey] : parseKeyRing(keys, keyFile || "the key that was copied from the cluster"),
    fillRandom,
    compress: (bytes) => Bun.zstdCompress(bytes, { level: compressionLevel }),
  };
}

/** All that another machine needs for this archive. Throws ArchiveError or StoreError. */
export async function archiveAccessOf(settings: ArchiveSettings): Promise<ArchiveAccess> {
  const access = withCopied(settings);
  const isS3 = settings.url.startsWith("s3:");
  return { ...access, aws: isS3 ? await readAwsSettings(settings.env, access.aws) : null };
}

/** Whether two URLs name one archive. */
export function isSameArchive(one: string, other: string): boolean {
  return one.replace(/\/+$/, "") === other.replace(/\/+$/, "");
}

function withCopied({ copied = null, endpoint, keyFile, url }: ArchiveSettings): ArchiveAccess {
  const same = copied !== null && isSameArchive(copied.url, url) ? copied : null;
  return {
    url,
    endpoint: endpoint || (same?.endpoint ?? ""),
    keys: keyFile === "" ? (same?.keys ?? null) : keysIn(keyFile),
    aws: same?.aws ?? null,
  };
}

function keysIn(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch (error) {
    throw new ArchiveError("WRONG_KEY", `cannot read the archive's key file: ${messageOf(error)}`, {
      cause: error,
    });
  }
}
