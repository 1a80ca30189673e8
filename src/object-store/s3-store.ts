// Objects under a prefix of an S3 bucket.
//
// A write carries `If-None-Match: *` and a CRC-32 that the store verifies. For a store that refuses the condition, the object is looked up
// before it is written; for one that refuses the CRC-32, Content-MD5 is sent, and a read does not ask for it. Stores word these refusals in many
// ways, so a rejected request is repeated with fewer optional headers, and what has succeeded is used from then on.
//
// Each write also carries a random id as metadata: when the object exists, the id tells whether an earlier attempt of the same write
// created it. Any request may be such a repetition, because `fetch` sends one again by itself if a reused connection is closed.

import type { FileHandle } from "node:fs/promises";
import { randomHex } from "../base/random.ts";
import { systemRandom } from "../platform/system-random.ts";
import { asyncFs } from "./async-fs.ts";
import { type BulkStore, byKey, checkFolder, checkKey, type TransferProgress } from "./bulk-store.ts";
import { type StoredObject, StoreError } from "./object-store.ts";
import {
  element,
  elementsOf,
  isRejection,
  type S3Client,
  type S3Reply,
  type S3Request,
  textOf,
} from "./s3-client.ts";
import type { Fields } from "./s3-signature.ts";

/** A file is transferred in parts of this size, or of more if it would have more than `partsMax`. */
export const partBytes = 8 * 1024 * 1024;
const partsMax = 10_000;
const multipartAttemptsMax = 3;
const offlineClasses = /<StorageClass>(GLACIER|DEEP_ARCHIVE)</;
const writeIdHeader = "x-amz-meta-vlot-write";
const crcHeader = "x-amz-checksum-crc32";

/** What all requests for one operation on one object share. */
type Subject = Pick<S3Request, "purpose" | "key">;

/** "void": the store has given up the multipart upload, which has to start over. */
type WriteOutcome = "created" | "exists" | "void";

/** The optional headers of a write. */
interface WriteForm {
  readonly isConditional: boolean;
  readonly hasCrc: boolean;
}

/** The best first. */
const writeForms: readonly WriteForm[] = [
  { isConditional: true, hasCrc: true },
  { isConditional: true, hasCrc: false },
  { isConditional: false, hasCrc: true },
  { isConditional: false, hasCrc: false },
];

export class S3Store implements BulkStore {
  readonly url: string;
  readonly #client: S3Client;
  readonly #prefix: string;
  /** The forms of a write that the store has not rejected. */
  #writeForms = writeForms;
  #readsCrc = true;

  /** `prefix` is "" or ends with `/`. */
  constructor(client: S3Client, prefix: string) {
    this.url = `s3://${client.bucket}/${prefix}`.slice(0, -1);
    this.#client = client;
    this.#prefix = prefix;
  }

  async put(key: string, bytes: Uint8Array): Promise<boolean> {
    const writeId = randomHex(systemRandom(), 16);
    const request = { ...this.#subject("write", key), method: "PUT", body: bytes } as const;
    return (await this.#create(request, writeId)) === "created";
  }

  async get(key: string): Promise<Uint8Array | null> {
    const read = (asksCrc: boolean): Promise<S3Reply> =>
      this.#client.send({
        ...this.#subject("read", key),
        method: "GET",
        headers: asksCrc ? { "x-amz-checksum-mode": "ENABLED" } : {},
        expects: (refusal) => isMissing(refusal) || (asksCrc && isRejection(refusal)),
        faultIn: checksumFault,
      });
    let reply = await read(this.#readsCrc);
    if (isRejection(reply)) {
      reply = await read(false);
      this.#readsCrc = false;
    }
    return isMissing(reply) ? null : reply.body;
  }

  async list(folder: string, startAfter = "", endBefore?: string): Promise<readonly StoredObject[]> {
    checkFolder(folder);
    const found: StoredObject[] = [];
    const query = { "list-type": "2", "encoding-type": "url", prefix: this.#prefix + folder };
    // Some stores refuse a start that is outside the prefix.
    let position: Fields =
      startAfter.startsWith(folder) && startAfter > folder
        ? { "start-after": this.#prefix + startAfter }
        : {};
    // Only a store that has offline objects is asked which of them are restored.
    let asksRestores = false;
    for (;;) {
      const { body }: S3Reply = await this.#client.send({
        purpose: `list ${this.url}/${folder}`,
        method: "GET",
        key: "",
        query: { ...query, ...position },
        headers: asksRestores ? { "x-amz-optional-object-attributes": "RestoreStatus" } : {},
        faultIn: (reply) => listingFault(reply.body.toString(), position["continuation-token"] ?? ""),
      });
      const xml = body.toString();
      if (!asksRestores && offlineClasses.test(xml)) {
        asksRestores = true;
        continue;
      }
      for (const object of objectsIn(xml)) {
        const key = object.key.slice(this.#prefix.length);
        if (endBefore !== undefined && key >= endBefore) return found.sort(byKey);
        // Web consoles create empty objects that stand for folders.
        if (key > startAfter && !key.endsWith("/")) found.push({ ...object, key });
      }
      if (textOf(xml, "IsTruncated") !== "true") return found.sort(byKey);
      position = { "continuation-token": textOf(xml, "NextContinuationToken") };
    }
  }

  async remove(key: string): Promise<void> {
    await this.#client.send({ ...this.#subject("delete", key), method: "DELETE", expects: isMissing });
  }

  async sizeOf(key: string): Promise<number | null> {
    // A reply to HEAD has no error code, which tells a missing object from a missing bucket.
    const reply = await this.#client.send({
      ...this.#subject("read", key),
      method: "GET",
      headers: { range: "bytes=0-0" },
      expects: (refusal) => isMissing(refusal) || refusal.status === 416,
    });
    if (isMissing(reply)) return null;
    if (reply.status === 416) return 0;
    return Number(/\/(\d+)$/.exec(reply.headers.get("content-range") ?? "")?.[1] ?? reply.body.length);
  }

  async putFile(key: string, path: string, progress: TransferProgress): Promise<boolean> {
    // This also protects the object in a store that ignores If-None-Match.
    if ((await this.sizeOf(key)) !== null) return false;
    await using file = await asyncFs().open(path, "r");
    const { size } = await file.stat();
    if (size <= partBytes) return await this.put(key, await file.readFile());
    const subject = this.#subject("write", key);
    for (let left = multipartAttemptsMax; left > 0; left--) {
      const outcome = await this.#uploadInParts(subject, file, size, progress);
      if (outcome !== "void") return outcome === "created";
    }
    throw new StoreError(
      `cannot ${subject.purpose}: the store answered 409 to ${multipartAttemptsMax} uploads; check whether another program writes or deletes that object`,
    );
  }

  async getFile(key: string, path: string, progress: TransferProgress): Promise<boolean> {
    const size = await this.sizeOf(key);
    if (size === null) return false;
    await using file = await asyncFs().open(path, "w", 0o600);
    let version: Fields = {};
    for (let offset = 0; offset < size; offset += partBytes) {
      const length = Math.min(partBytes, size - offset);
      const { body, headers } = await this.#client.send({
        ...this.#subject("read", key),
        method: "GET",
        headers: { ...version, range: `bytes=${offset}-${offset + length - 1}` },
        faultIn: (reply) =>
          reply.body.length === length ? null : `got ${reply.body.length} bytes instead of ${length}`,
      });
      const etag = headers.get("etag");
      if (etag !== null) version = { "if-match": etag };
      await file.appendFile(body);
      progress(offset + length, size);
    }
    return true;
  }

  #subject(verb: string, key: string): Subject {
    checkKey(key);
    return { purpose: `${verb} ${this.url}/${key}`, key: this.#prefix + key };
  }

  async #uploadInParts(
    subject: Subject,
    file: FileHandle,
    size: number,
    progress: TransferProgress,
  ): Promise<WriteOutcome> {
    const writeId = randomHex(systemRandom(), 16);
    const { body } = await this.#client.send({
      ...subject,
      method: "POST",
      query: { uploads: "" },
      headers: { [writeIdHeader]: writeId },
      faultIn: (reply) => (reply.body.includes("</UploadId>") ? null : "the reply has no upload id"),
    });
    const upload = { ...subject, query: { uploadId: textOf(body.toString(), "UploadId") } };
    let outcome: WriteOutcome = "void";
    try {
      const parts = await this.#uploadParts(upload, file, size, progress);
      const list = Buffer.from(`<CompleteMultipartUpload>${parts}</CompleteMultipartUpload>`);
      outcome = await this.#create(
        { ...upload, method: "POST", body: list, faultIn: completionFault },
        writeId,
      );
      return outcome;
    } finally {
      // If this fails too, the first failure is the one to report. The parts are never visible as an object.
      if (outcome !== "created")
        await Promise.allSettled([this.#client.send({ ...upload, method: "DELETE" })]);
    }
  }

  /** Sends the request that makes an object visible: a PUT, or the POST that completes a multipart upload. */
  async #create(request: S3Request & { readonly body: Uint8Array }, writeId: string): Promise<WriteOutcome> {
    const isPut = request.method === "PUT";
    for (let forms = this.#writeForms.filter(({ hasCrc }) => isPut || !hasCrc); ; forms = forms.slice(1)) {
      const { isConditional, hasCrc } = forms[0]!;
      const isLast = forms.length === 1;
      if (!isConditional && (await this.#writeIdOf(request)) !== null) return "exists";
      const reply = await this.#client.send({
        ...request,
        headers: {
          ...(hasCrc ? { [crcHeader]: crcOf(request.body) } : md5Header(request.body)),
          ...(isPut ? { [writeIdHeader]: writeId } : {}),
          ...(isConditional ? { "if-none-match": "*" } : {}),
        },
        expects: (refusal) =>
          refusal.status === 412 ||
          (!isPut && (refusal.status === 409 || refusal.code === "NoSuchUpload")) ||
          (!isLast && isRejection(refusal)),
      });
      if (isRejection(reply)) continue;
      if (isPut) this.#writeForms = forms;
      if (reply.code === "") return "created";
      const existing = await this.#writeIdOf(request);
      if (existing !== null) return existing === writeId ? "created" : "exists";
      if (reply.status === 409) return "void";
      throw new StoreError(`cannot ${request.purpose}: the store answered ${reply.code}`);
    }
  }

  /** Null when the object does not exist; "" when another program has written it. */
  async #writeIdOf({ purpose, key }: Subject): Promise<string | null> {
    const reply = await this.#client.send({
      purpose,
      key,
      method: "HEAD",
      expects: ({ status }) => status === 404,
    });
    return reply.status === 404 ? null : (reply.headers.get(writeIdHeader) ?? "");
  }

  /** Returns the XML that lists the parts. They carry Content-MD5, which every store accepts; only subcommands upload files. */
  async #uploadParts(
    upload: Subject & { readonly query: Fields },
    file: FileHandle,
    size: number,
    progress: TransferProgress,
  ): Promise<string> {
    const buffer = Buffer.allocUnsafe(Math.max(partBytes, Math.ceil(size / partsMax)));
    let parts = "";
    for (let offset = 0; offset < size; offset += buffer.length) {
      const body = buffer.subarray(0, Math.min(buffer.length, size - offset));
      const { bytesRead } = await file.read(body, 0, body.length, offset);
      if (bytesRead < body.length)
        throw new StoreError(`cannot ${upload.purpose}: the local file was truncated`);
      const partNumber = String(offset / buffer.length + 1);
      const query = { ...upload.query, partNumber };
      const { headers } = await this.#client.send({
        ...upload,
        method: "PUT",
        query,
        headers: md5Header(body),
        body,
      });
      parts += `<Part>${element("PartNumber", partNumber)}${element("ETag", headers.get("etag") ?? "")}</Part>`;
      progress(offset + body.length, size);
    }
    return parts;
  }
}

function isMissing({ code }: S3Reply): boolean {
  return code === "NoSuchKey";
}

/** For 8 MB, CRC-32 takes 0.2 ms of CPU time, SHA-256 5.5 ms and MD5 12 ms. */
function crcOf(bytes: Uint8Array): string {
  const crc = Buffer.alloc(4);
  crc.writeUInt32BE(Bun.hash.crc32(bytes));
  return crc.toString("base64");
}

function md5Header(bytes: Uint8Array): Fields {
  return { "content-md5": Bun.CryptoHasher.hash("md5", bytes, "base64") };
}

function checksumFault({ headers, body }: S3Reply): string | null {
  const stored = headers.get(crcHeader);
  // That of a multipart object, `<checksum>-<parts>`, is computed from the checksums of the parts.
  if (stored === null || stored.includes("-") || stored === crcOf(body)) return null;
  return "the downloaded bytes do not match the object's checksum";
}

function completionFault({ body }: S3Reply): string | null {
  return body.includes("</CompleteMultipartUploadResult>") ? null : "the store did not confirm the upload";
}

function listingFault(xml: string, usedToken: string): string | null {
  if (!xml.includes("</ListBucketResult>"))
    return "the reply is not a complete S3 listing; check the endpoint";
  const isStuck =
    textOf(xml, "IsTruncated") === "true" && ["", usedToken].includes(textOf(xml, "NextContinuationToken"));
  return isStuck ? "the listing is incomplete, and has no token for its next page" : null;
}

function objectsIn(xml: string): readonly StoredObject[] {
  const isEncoded = textOf(xml, "EncodingType") === "url";
  return elementsOf(xml, "Contents").map((contents) => {
    const key = textOf(contents, "Key");
    const object = {
      key: isEncoded ? (new URLSearchParams(`key=${key}`).get("key") ?? key) : key,
      sizeBytes: Number(textOf(contents, "Size")),
    };
    const isOffline = offlineClasses.test(contents) && textOf(contents, "IsRestoreInProgress") !== "false";
    return isOffline ? { key: object.key, sizeBytes: object.sizeBytes, isOffline } : object;
  });
}
