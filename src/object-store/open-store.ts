// The store that a URL names.

import type { Environment } from "../base/environment.ts";
import type { AwsSettings } from "./aws-settings.ts";
import { type BulkStore, checkKey } from "./bulk-store.ts";
import { FileStore } from "./file-store.ts";
import { StoreError } from "./object-store.ts";
import { defaultS3Timing, S3Client, type S3Timing } from "./s3-client.ts";
import { S3Store } from "./s3-store.ts";

export interface StoreOptions {
  /** Address of an S3-compatible store; "" for the one that the AWS variables and files name, or else AWS. */
  readonly endpoint: string;
  readonly env: Environment;
  /** As for `readAwsSettings`. */
  readonly fallback?: AwsSettings | null;
  /** Replaces the timeouts and pauses of S3 requests. */
  readonly timing?: S3Timing;
}

/**
 * Opens `s3://bucket/prefix` or `file:///path`, without any I/O. The prefix is taken literally, as by the AWS CLI; the path may have
 * percent escapes. Throws StoreError for any other URL.
 */
export function openStore(url: string, { endpoint, env, fallback, timing }: StoreOptions): BulkStore {
  if (url.startsWith("file:///")) return new FileStore(url.replace(/(?<!\/)\/+$/, ""), pathOf(url));
  const [, bucket, path = ""] = /^s3:\/\/([A-Za-z0-9][\w.-]*)(?:\/(.*))?$/s.exec(url) ?? [];
  // The URL is not shown, because it may contain a password.
  if (bucket === undefined)
    throw new StoreError(
      "the URL of a store must be s3://bucket/prefix or file:///path, without credentials",
    );
  const prefix = path.replace(/\/+$/, "");
  if (prefix !== "") checkKey(prefix);
  const client = new S3Client({ bucket, endpoint, env, fallback, timing: timing ?? defaultS3Timing });
  return new S3Store(client, prefix === "" ? "" : `${prefix}/`);
}

/** Whether a command-line argument is meant as the URL of a store, not as a local path. */
export function isStoreUrl(text: string): boolean {
  return /^[a-z][a-z0-9+.-]+:\/\//i.test(text);
}

function pathOf(url: string): string {
  try {
    return decodeURIComponent(url.slice("file://".length));
  } catch (cause) {
    throw new StoreError(`${url} is not a valid URL: write a percent sign as %25`, { cause });
  }
}
