// The place of a backup in an object store: one object, named by a URL on the command line.

import { usageError } from "../../config/config-error.ts";
import type { BulkStore } from "../../object-store/bulk-store.ts";
import { StoreError } from "../../object-store/object-store.ts";
import { openStore, type StoreOptions } from "../../object-store/open-store.ts";

export interface BackupObject {
  readonly store: BulkStore;
  readonly key: string;
}

/** What `--help` says of the flag that `storeOptionsOf` reads. */
export const endpointUsage = `  --archive-endpoint   address of an S3-compatible store other than AWS; or set VLOT_ARCHIVE_ENDPOINT.
                       S3 credentials come from the usual AWS variables and files`;

/** From `--archive-endpoint` and the environment. */
export function storeOptionsOf(flags: ReadonlyMap<string, string>, env: StoreOptions["env"]): StoreOptions {
  return { endpoint: flags.get("archive-endpoint") ?? env["VLOT_ARCHIVE_ENDPOINT"] ?? "", env };
}

/** The object that `url` names; null if it names a bucket or ends with `/`. Does no I/O. Throws ConfigError for an invalid URL. */
export function backupObject(url: string, options: StoreOptions): BackupObject | null {
  try {
    openStore(url, options);
  } catch (error) {
    throw error instanceof StoreError ? usageError(error.message) : error;
  }
  const [, parent, name] = /^(\w+:\/\/.*\/)([^/]+)$/s.exec(url) ?? [];
  if (parent === undefined || name === undefined) return null;
  return {
    store: openStore(parent, options),
    key: url.startsWith("file:") ? decodeURIComponent(name) : name,
  };
}
