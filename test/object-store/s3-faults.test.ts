// The S3 store against a scripted server on loopback: failures that a real server does not produce on demand.

import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readAwsSettings } from "../../src/object-store/aws-settings.ts";
import type { BulkStore } from "../../src/object-store/bulk-store.ts";
import { StoreError } from "../../src/object-store/object-store.ts";
import { openStore, type StoreOptions } from "../../src/object-store/open-store.ts";
import { requestUrl } from "../../src/object-store/s3-signature.ts";
import { partBytes } from "../../src/object-store/s3-store.ts";
import { TestAuthority } from "../support/certificates.ts";
import { Place } from "../support/scenario.ts";

const keys = { AWS_ACCESS_KEY_ID: "KEYID1", AWS_SECRET_ACCESS_KEY: "SECRET1", AWS_SESSION_TOKEN: "TOKEN/1=" };
const timing = { backoffMs: 1, silenceMsMax: 10_000, settingsAgeMsMax: 60_000 };
const value = Buffer.from("123456789");
const ignore = (): void => undefined;

interface Seen {
  readonly method: string;
  readonly query: URLSearchParams;
  readonly headers: Headers;
}

let place: Place;
let seen: Seen[];

beforeEach(() => {
  place = new Place();
  seen = [];
});

afterEach(async () => {
  await place.end();
  place.remove();
});

/** The endpoint of a server that answers each request as `answer` says; `count` includes that request. */
function serve(answer: (request: Seen, count: number) => Response, tls?: Bun.TLSOptions): string {
  const server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    ...(tls === undefined ? {} : { tls }),
    async fetch(request) {
      await request.arrayBuffer();
      const facts = {
        method: request.method,
        query: new URL(request.url).searchParams,
        headers: new Headers(request.headers),
      };
      return answer(facts, seen.push(facts));
    },
  });
  place.atEnd(() => server.stop(true));
  return `${tls === undefined ? "http" : "https"}://127.0.0.1:${server.port}`;
}

/** The endpoint of a server that handles its nth connection with the nth function, or with the last. */
function serveRaw(...handlers: readonly ((socket: Bun.Socket) => void)[]): string {
  let count = 0;
  const data = (socket: Bun.Socket): void => handlers[Math.min(count++, handlers.length - 1)]!(socket);
  const listener = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data } });
  place.atEnd(() => listener.stop(true));
  return `http://127.0.0.1:${listener.port}`;
}

function storeAt(endpoint: string, options: Partial<StoreOptions> = {}): BulkStore {
  return openStore("s3://bucket/p", { endpoint, env: keys, timing, ...options });
}

function refusal(status: number, code: string, message = ""): Response {
  return new Response(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`, { status });
}

async function failureOf(call: Promise<unknown>): Promise<string> {
  const error: unknown = await call.then(ignore, (thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(StoreError);
  expect(Bun.inspect(error)).not.toMatch(/KEYID1|SECRET1|TOKEN(\/|%2F)1/);
  return (error as StoreError).message;
}

test("a write carries its condition, checksum and token, and is retried after 503, 500 and 409", async () => {
  const refusals = [refusal(503, "SlowDown"), refusal(500, ""), refusal(409, "ConditionalRequestConflict")];
  expect(await storeAt(serve(() => refusals.shift() ?? new Response())).put("k", value)).toBe(true);
  expect(seen).toHaveLength(4);
  expect(seen[3]!.headers.toJSON()).toMatchObject({
    "if-none-match": "*",
    "x-amz-checksum-crc32": Buffer.from("cbf43926", "hex").toString("base64"),
    "x-amz-security-token": keys.AWS_SESSION_TOKEN,
  });
});

test("retries back off and end", async () => {
  const store = storeAt(
    serve(() => refusal(503, "SlowDown")),
    { timing: { ...timing, backoffMs: 4 } },
  );
  const startedMs = performance.now();
  expect(await failureOf(store.remove("k"))).toMatch(
    /^cannot delete s3:\/\/bucket\/p\/k: .* 503 SlowDown \(6 attempts\)$/,
  );
  expect(performance.now() - startedMs).toBeGreaterThan(55);
});

test("a refusal is not retried, and its text has no credentials", async () => {
  const echo = `no ${Object.values(keys).join(" ")} ${encodeURIComponent(keys.AWS_SESSION_TOKEN)}`;
  expect(await failureOf(storeAt(serve(() => refusal(403, "AccessDenied", echo))).get("k"))).toContain(
    "403 AccessDenied: no [redacted]",
  );
  expect(seen).toHaveLength(1);
});

test("a 404 of something that is not S3 is not a missing object or an empty listing", async () => {
  expect(await failureOf(storeAt(serve(() => new Response("no", { status: 404 }))).get("k"))).toContain(
    "404",
  );
  expect(await failureOf(storeAt(serve(() => new Response("<html/>"))).list(""))).toContain(
    "check the endpoint",
  );
});

test.each([true, false])(
  "a retried write knows whether the existing object is its own: %p",
  async (isOwn) => {
    const endpoint = serve(({ method }, count) => {
      if (method === "PUT") return count === 1 ? refusal(504, "") : refusal(412, "PreconditionFailed");
      const id = isOwn ? seen[0]!.headers.get("x-amz-meta-vlot-write")! : "other";
      return new Response(null, { headers: { "x-amz-meta-vlot-write": id } });
    });
    expect(await storeAt(endpoint).put("k", value)).toBe(isOwn);
  },
);

test("a store without conditional writes and CRC-32 gets a lookup and MD5", async () => {
  let exists = false;
  const store = storeAt(
    serve(({ method, headers }) => {
      if (method === "HEAD") return new Response(null, { status: exists ? 200 : 404 });
      if (headers.has("if-none-match") || headers.has("x-amz-checksum-crc32"))
        return refusal(501, "NotImplemented");
      exists = true;
      return new Response();
    }),
  );
  expect(await store.put("k", value)).toBe(true);
  expect(seen.at(-1)!.headers.get("content-md5")).toBe("JfnnlDI7RTiF9RgfG2JNCw==");
  seen = [];
  expect(await store.put("k", value)).toBe(false);
  expect(seen.map(({ method }) => method)).toEqual(["HEAD"]);
});

const rejections = [
  [400, "NotImplemented", ""],
  [400, "InvalidArgument", "Invalid argument."],
  [400, "", ""],
  [501, "NotImplemented", ""],
] as const;

test.each(rejections)(
  "a store that rejects checksum headers with %d %s is written conditionally, and read",
  async (status, code, message) => {
    const store = storeAt(
      serve(({ headers }) =>
        headers.keys().some((name) => name.startsWith("x-amz-checksum-"))
          ? refusal(status, code, message)
          : new Response(value),
      ),
    );
    expect([await store.get("k"), await store.put("k", value)]).toEqual([value, true]);
    seen = [];
    expect([await store.get("k"), await store.put("k", value)]).toEqual([value, true]);
    expect(seen.map(({ headers }) => headers.get("if-none-match"))).toEqual([null, "*"]);
  },
);

test("a multipart upload is completed after a lookup if the store rejects its condition", async () => {
  const endpoint = serve(({ method, query, headers }) => {
    if (method === "GET" || method === "HEAD") return refusal(404, "NoSuchKey");
    if (query.has("uploads")) return new Response("<UploadId>u</UploadId>");
    if (headers.has("if-none-match")) return refusal(400, "NotImplemented");
    return new Response("</CompleteMultipartUploadResult>");
  });
  const path = join(place.folder, "large");
  writeFileSync(path, Buffer.alloc(partBytes + 1));
  expect(await storeAt(endpoint).putFile("k", path, ignore)).toBe(true);
  expect(seen.slice(-3).map(({ method }) => method)).toEqual(["POST", "HEAD", "POST"]);
});

test("a request that is rejected in every form fails, and later ones keep their optional headers", async () => {
  const state = { isRejecting: true };
  const store = storeAt(
    serve(({ method }) => {
      if (method === "HEAD") return new Response(null, { status: 404 });
      return state.isRejecting ? refusal(400, "KeyTooLongError") : new Response(value);
    }),
  );
  for (const call of [() => store.put("k", value), () => store.get("k")])
    expect(await failureOf(call())).toContain("400 KeyTooLongError");
  state.isRejecting = false;
  await store.put("k", value);
  expect(seen.at(-1)!.headers.toJSON()).toContainKeys(["if-none-match", "x-amz-checksum-crc32"]);
  await store.get("k");
  expect(seen.at(-1)!.headers.get("x-amz-checksum-mode")).toBe("ENABLED");
});

const head = "HTTP/1.1 200 OK\r\nConnection: close\r\n";
const complete = (socket: Bun.Socket): void => void socket.end(`${head}Content-Length: 9\r\n\r\n123456789`);
const faults: Readonly<Record<string, (socket: Bun.Socket) => void>> = {
  "is reset": (socket) => socket.terminate(),
  "is truncated": (socket) => void socket.end(`${head}Content-Length: 9\r\n\r\n1234`),
  "is truncated between chunks": (socket) =>
    void socket.end(`${head}Transfer-Encoding: chunked\r\n\r\n4\r\n1234\r\n`),
  "has no length": (socket) => void socket.end(`${head}\r\n1234`),
  "has a changed byte": (socket) =>
    void socket.end(`${head}x-amz-checksum-crc32: y/Q5Jg==\r\nContent-Length: 9\r\n\r\n123456780`),
  "never begins": ignore,
  stalls: (socket) => void socket.write(`${head}Content-Length: 9\r\n\r\n1234`),
};

test.each(Object.entries(faults))("a download that %s is retried, and never returned", async (_, fault) => {
  const options = { timing: { ...timing, silenceMsMax: 200 } };
  const [retried] = await Promise.all([
    storeAt(serveRaw(fault, complete), options).get("k"),
    failureOf(storeAt(serveRaw(fault), options).get("k")),
  ]);
  expect(retried).toEqual(value);
});

test("a listing follows its pages", async () => {
  const store = storeAt(
    serve(({ query }) => {
      const page = Number(query.get("continuation-token")?.slice(2) ?? 0);
      const rows = Array.from(
        { length: 1000 },
        (_, at) => `<Contents><Key>p/a+%2B${1000 * page + at + 1000}</Key><Size>7</Size></Contents>`,
      );
      const next = `<IsTruncated>${page < 2}</IsTruncated><NextContinuationToken>&amp;=${page + 1}</NextContinuationToken>`;
      return new Response(
        `<ListBucketResult><EncodingType>url</EncodingType>${next}${rows.join("")}</ListBucketResult>`,
      );
    }),
  );
  expect(await store.list("", "a")).toEqual(
    Array.from({ length: 3000 }, (_, at) => ({ key: `a +${at + 1000}`, sizeBytes: 7 })),
  );
  expect(seen.map(({ query }) => query.get("start-after"))).toEqual(["p/a", null, null]);
});

test("a multipart upload whose completion fails behind the status 200 is aborted", async () => {
  const endpoint = serve(({ method, query }) => {
    if (method === "GET") return refusal(404, "NoSuchKey");
    if (query.has("uploads")) return new Response("<UploadId>u</UploadId>");
    return method === "POST" ? refusal(200, "InvalidPart") : new Response();
  });
  const path = join(place.folder, "large");
  writeFileSync(path, Buffer.alloc(partBytes + 1));
  expect(await failureOf(storeAt(endpoint).putFile("k", path, ignore))).toContain("InvalidPart");
  expect(seen.map(({ method }) => method)).toEqual(["GET", "POST", "PUT", "PUT", "POST", "DELETE"]);
});

function reply(socket: Bun.Socket, status: string, headers = ""): void {
  socket.write(`HTTP/1.1 ${status}\r\n${headers}Content-Length: 0\r\n\r\n`);
}

test.each([true, false])(
  "a write that the runtime has repeated by itself knows whether the existing object is its own: %p",
  async (isOwn) => {
    let writeId = "";
    const data = (socket: Bun.Socket, bytes: Buffer): void => {
      const text = bytes.toString();
      if (text.startsWith("DELETE")) reply(socket, "200 OK");
      else if (text.startsWith("HEAD"))
        reply(socket, "200 OK", `x-amz-meta-vlot-write: ${isOwn ? writeId : "other"}\r\n`);
      else if (text.startsWith("PUT") && writeId !== "") reply(socket, "412 Precondition Failed");
      else if (text.startsWith("PUT")) {
        writeId = /x-amz-meta-vlot-write: (\w+)/i.exec(text)![1]!;
        socket.end();
      }
    };
    const listener = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data } });
    place.atEnd(() => listener.stop(true));
    const store = storeAt(`http://127.0.0.1:${listener.port}`);
    // Only a request on a reused connection is repeated.
    await store.remove("k");
    expect(await store.put("k", value)).toBe(isOwn);
  },
);

const starts = (): Seen[] => seen.filter(({ query }) => query.has("uploads"));

/** Uploads a file of two parts. `completion` answers the completion of the upload with that number, from 1 on. */
function uploadInParts(completion: (number: number) => Response, isStored = false): Promise<boolean> {
  const endpoint = serve(({ method, query }) => {
    if (method === "HEAD" && isStored) return new Response(null, { headers: starts().at(-1)!.headers });
    if (method === "GET" || method === "HEAD") return refusal(404, "NoSuchKey");
    if (query.has("uploads")) return new Response(`<UploadId>${starts().length}</UploadId>`);
    return method === "POST" ? completion(Number(query.get("uploadId"))) : new Response();
  });
  const path = join(place.folder, "large");
  writeFileSync(path, Buffer.alloc(partBytes + 1));
  return storeAt(endpoint).putFile("k", path, ignore);
}

const conflict = (): Response => refusal(409, "ConditionalRequestConflict");

test("a multipart upload starts over after a 409 on its completion", async () => {
  const done = new Response("</CompleteMultipartUploadResult>");
  expect(await uploadInParts((number) => (number === 1 ? conflict() : done))).toBe(true);
  const calls = seen.map(({ method, query }) => method + (query.get("uploadId") ?? ""));
  expect(calls.join(" ")).toBe("GET POST PUT1 PUT1 POST1 HEAD DELETE1 POST PUT2 PUT2 POST2");
});

test("a multipart upload fails after its third 409, and leaves no parts", async () => {
  expect(await failureOf(uploadInParts(conflict))).toContain("409");
  expect(seen.filter(({ method }) => method === "DELETE")).toHaveLength(3);
});

test.each([
  [404, "NoSuchUpload"],
  [409, "ConditionalRequestConflict"],
  [412, "PreconditionFailed"],
])("a completion that has succeeded counts although its repetition gets %d", async (status, code) => {
  expect(await uploadInParts(() => refusal(status, code), true)).toBe(true);
});

test("a listing marks the objects that a storage class has taken offline, unless they are restored", async () => {
  const objects = [
    ["STANDARD", ""],
    ["GLACIER_IR", ""],
    ["GLACIER", ""],
    ["DEEP_ARCHIVE", "<IsRestoreInProgress>true</IsRestoreInProgress>"],
    ["GLACIER", "<IsRestoreInProgress>false</IsRestoreInProgress>"],
  ];
  const store = storeAt(
    serve(({ headers, query }) => {
      if (!query.has("list-type")) return refusal(403, "InvalidObjectState");
      const hasStatus = headers.get("x-amz-optional-object-attributes") === "RestoreStatus";
      const rows = objects.map(
        ([name, status], at) =>
          `<Contents><Key>p/${at}</Key><Size>7</Size><StorageClass>${name}</StorageClass>${hasStatus ? status : ""}</Contents>`,
      );
      return new Response(`<ListBucketResult>${rows.join("")}</ListBucketResult>`);
    }),
  );
  expect((await store.list("")).flatMap(({ isOffline, key }) => (isOffline ? key : []))).toEqual(["2", "3"]);
  expect(await failureOf(store.get("2"))).toContain("aws s3api restore-object");
});

test("expired credentials are an error until their file is renewed", async () => {
  const path = join(place.folder, "credentials");
  const write = (id: string): void =>
    writeFileSync(path, `[default]\naws_access_key_id=${id}\naws_secret_access_key=SECRET1\n`);
  const endpoint = serve(({ headers }) =>
    headers.get("authorization")!.includes("=RENEWED/") ? new Response(value) : refusal(400, "ExpiredToken"),
  );
  const store = storeAt(endpoint, { env: { AWS_SHARED_CREDENTIALS_FILE: path } });
  expect(await failureOf(store.get("k"))).toContain("no S3 credentials");
  write("KEYID1");
  expect(await failureOf(store.get("k"))).toContain("ExpiredToken; check or renew");
  write("RENEWED");
  expect(await store.get("k")).toEqual(value);
});

test("the region that the store names is used from then on", async () => {
  const moved = { status: 301, headers: { "x-amz-bucket-region": "eu-west-1" } };
  const store = storeAt(
    serve(({ headers }) =>
      headers.get("authorization")!.includes("/eu-west-1/") ? new Response(value) : new Response(null, moved),
    ),
  );
  expect([await store.get("k"), await store.get("k"), seen.length]).toEqual([value, value, 3]);
});

test("an https endpoint is trusted only with its CA in AWS_CA_BUNDLE", async () => {
  const authority = new TestAuthority(place);
  const { cert, key } = authority.issue("store");
  const endpoint = serve(() => new Response(value), { cert: readFileSync(cert), key: readFileSync(key) });
  expect(await storeAt(endpoint, { env: { ...keys, AWS_CA_BUNDLE: authority.ca } }).get("k")).toEqual(value);
  expect(await failureOf(storeAt(endpoint).get("k"))).toContain("set AWS_CA_BUNDLE");
  expect(seen).toHaveLength(1);
});

test("settings come from the variables, then from the profile in the two files", async () => {
  mkdirSync(join(place.folder, ".aws"));
  const credentials =
    "[default]\naws_access_key_id = a\naws_secret_access_key = b\n[ops]\r\n  aws_access_key_id = c # old\r\n  aws_secret_access_key = d=\r\n";
  const config =
    "[profile ops]\ns3 =\n  region = nested\nendpoint_url = http://127.0.0.1:1\n[default]\nregion = r1\n";
  writeFileSync(join(place.folder, ".aws", "credentials"), credentials);
  writeFileSync(join(place.folder, ".aws", "config"), config);
  const home = { HOME: place.folder };
  expect(await readAwsSettings(home)).toMatchObject({
    credentials: { accessKeyId: "a" },
    region: "r1",
    endpoint: "",
  });
  expect(await readAwsSettings({ ...home, AWS_PROFILE: "ops" })).toEqual({
    credentials: { accessKeyId: "c", secretAccessKey: "d=", sessionToken: "" },
    region: "us-east-1",
    endpoint: "http://127.0.0.1:1",
    ca: "",
  });
  const variables = { ...home, ...keys, AWS_DEFAULT_REGION: "r2", AWS_ENDPOINT_URL: "http://127.0.0.1:2" };
  expect(await readAwsSettings(variables)).toMatchObject({
    credentials: { accessKeyId: "KEYID1" },
    region: "r2",
    endpoint: "http://127.0.0.1:2",
  });
});

test("without an endpoint, the URL is that of the bucket's region at AWS", () => {
  const urls = ["b", "b.c"].map(
    (bucket) => requestUrl({ bucket, region: "eu-west-1", endpoint: "" }, "k 1", {}).href,
  );
  expect(urls).toEqual([
    "https://b.s3.eu-west-1.amazonaws.com/k%201",
    "https://s3.eu-west-1.amazonaws.com/b.c/k%201",
  ]);
});

test.each([
  "",
  "s3://",
  "s3://KEYID1:SECRET1@bucket/p",
  "s3://bucket/a/../b",
  "file://host/path",
  "file:///100%",
  "gs://b",
])(
  "openStore() refuses %j",
  async (url) =>
    void (await failureOf(Promise.try(() => openStore(url, { endpoint: "http://127.0.0.1:1", env: {} })))),
);
