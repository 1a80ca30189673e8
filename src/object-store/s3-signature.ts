// The URL and the AWS Signature Version 4 of an S3 request. The signature goes in a header, so that no URL contains a credential.
// The body is not hashed: a signed checksum header covers it at a fraction of the CPU time.

import type { AwsCredentials } from "./aws-settings.ts";
import { StoreError } from "./object-store.ts";

export type Fields = Readonly<Record<string, string>>;

export interface UnsignedRequest {
  readonly method: string;
  readonly url: URL;
  /** With lowercase names. */
  readonly headers: Fields;
}

/** Where a bucket is. */
export interface BucketPlace {
  readonly bucket: string;
  readonly region: string;
  /** "" for AWS. */
  readonly endpoint: string;
}

/** The URL of an object, or of the bucket if `key` is "", in canonical form. Throws StoreError for an invalid endpoint. */
export function requestUrl(place: BucketPlace, key: string, query: Fields): URL {
  const path = key.split("/").map(escaped).join("/");
  const names = Object.keys(query).sort();
  const search = names.map((name) => `${escaped(name)}=${escaped(query[name] ?? "")}`).join("&");
  return new URL(`${bucketUrl(place)}/${path}${search === "" ? "" : "?"}${search}`);
}

function bucketUrl({ bucket, region, endpoint }: BucketPlace): string {
  if (endpoint !== "") {
    if (!/^https?:\/\/[^/@?#\s]+(\/[\w./-]*)?$/.test(endpoint) || !URL.canParse(endpoint))
      throw new StoreError(
        "the S3 endpoint must be http://host:port or https://host:port, without credentials",
      );
    return `${endpoint.replace(/\/+$/, "")}/${bucket}`;
  }
  const host = `s3.${region}.amazonaws.com${region.startsWith("cn-") ? ".cn" : ""}`;
  // AWS's certificate does not cover bucket names with dots.
  return /^[a-z0-9-]+$/.test(bucket) ? `https://${bucket}.${host}` : `https://${host}/${bucket}`;
}

/** All headers to send, with `authorization`. `request.url` comes from `requestUrl`. */
export function signedHeaders(
  { method, url, headers }: UnsignedRequest,
  { accessKeyId, secretAccessKey, sessionToken }: AwsCredentials,
  region: string,
  nowMs: number,
): Fields {
  const time = new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, "");
  const all: Fields = {
    "x-amz-content-sha256": "UNSIGNED-PAYLOAD",
    ...headers,
    host: url.host,
    "x-amz-date": time,
    ...(sessionToken === "" ? {} : { "x-amz-security-token": sessionToken }),
  };
  const names = Object.keys(all).sort();
  const canonical = [
    method,
    url.pathname,
    url.search.slice(1),
    ...names.map((name) => `${name}:${all[name]}`),
    "",
    names.join(";"),
    all["x-amz-content-sha256"],
  ].join("\n");
  const scope = [time.slice(0, 8), region, "s3", "aws4_request"];
  const text = ["AWS4-HMAC-SHA256", time, scope.join("/"), Bun.CryptoHasher.hash("sha256", canonical, "hex")];
  let key: Buffer = Buffer.from(`AWS4${secretAccessKey}`);
  for (const part of [...scope, text.join("\n")])
    key = new Bun.CryptoHasher("sha256", key).update(part).digest();
  const authorization = `AWS4-HMAC-SHA256 Credential=${accessKeyId}/${scope.join("/")}, SignedHeaders=${names.join(";")}, Signature=${key.toString("hex")}`;
  return { ...all, authorization };
}

/** Percent-encodes all but the unreserved characters of RFC 3986. */
function escaped(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
