// What every store promises, checked on a directory and on a real S3 server.

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BulkStore } from "../../src/object-store/bulk-store.ts";
import { StoreError } from "../../src/object-store/object-store.ts";
import { openStore } from "../../src/object-store/open-store.ts";
import { partBytes } from "../../src/object-store/s3-store.ts";
import { long } from "../support/long-tests.ts";
import { minioPath, S3Server } from "../support/s3-server.ts";
import { Place } from "../support/scenario.ts";

const place = new Place();
let server: S3Server;

beforeAll(async () => {
  if (minioPath !== null) server = await S3Server.start(place);
});

afterAll(async () => {
  await place.end();
  place.remove();
});

const bytes = (text: string): Buffer => Buffer.from(text);
const ignore = (): void => undefined;

function openS3(url: string, env = server.env): BulkStore {
  return openStore(url, { endpoint: server.endpoint, env });
}

async function keysOf(store: BulkStore, folder: string, startAfter?: string): Promise<string[]> {
  return (await store.list(folder, startAfter)).map(({ key }) => key);
}

function contract(open: (prefix: string) => BulkStore): void {
  test("an object is written once, read, and removed", async () => {
    const store = open("once");
    expect(await store.get("a/b")).toBeNull();
    expect(await store.sizeOf("a/b")).toBeNull();
    expect(await store.list("")).toEqual([]);
    expect(await store.put("a/b", bytes("first"))).toBe(true);
    expect(await store.put("a/b", bytes("second"))).toBe(false);
    expect(await store.get("a/b")).toEqual(bytes("first"));
    expect(await store.sizeOf("a/b")).toBe(5);
    expect(await store.get("a")).toBeNull();
    await store.remove("a/b");
    await store.remove("a/b");
    expect(await store.get("a/b")).toBeNull();
    expect(await store.list("")).toEqual([]);
  });

  test("an empty object exists", async () => {
    const store = open("empty");
    expect(await store.put("e", bytes(""))).toBe(true);
    expect(await store.get("e")).toEqual(bytes(""));
    expect(await store.sizeOf("e")).toBe(0);
  });

  test("of simultaneous writers exactly one wins", async () => {
    const texts = ["0", "1", "2", "3"];
    const results = await Promise.all(texts.map((text) => open("race").put("x/y", bytes(text))));
    expect(results.filter(Boolean)).toHaveLength(1);
    expect(await open("race").get("x/y")).toEqual(bytes(String(results.indexOf(true))));
  });

  test("a listing is sorted, recursive, and limited to its folder and start", async () => {
    const store = open("list");
    const keys = ["a-1", "a/1", "a/b/2", "a/c", "a0", "b/1"];
    for (const key of keys.toReversed()) await store.put(key, bytes(key));
    await open("list2").put("other", bytes(""));
    expect(await store.list("")).toEqual(keys.map((key) => ({ key, sizeBytes: key.length })));
    for (const folder of ["", "a/", "a/b/", "c/"])
      for (const after of ["", "a", "a/", "a/b", "a/b/1", "z", ...keys])
        expect(await keysOf(store, folder, after)).toEqual(
          keys.filter((key) => key.startsWith(folder) && key > after),
        );
  });

  test("names may have odd characters", async () => {
    const store = open("odd é+&=?#<'(*)>~ x");
    const key = 'ü %41+&amp;?#/"$!,;:@[]{}^`|';
    expect(await store.put(key, bytes("v"))).toBe(true);
    expect(await store.get(key)).toEqual(bytes("v"));
    expect(await keysOf(store, "ü %41+&amp;?#/", "ü %41+&amp;?#/ ")).toEqual([key]);
    await store.remove(key);
    expect(await keysOf(store, "")).toEqual([]);
  });

  test.each(["", "../x", "a/../b", "a//b", "/a", "a/", "a\n"])("the name %j is refused", async (key) => {
    const store = open("refused");
    for (const call of [() => store.put(key, bytes("")), () => store.get(key), () => store.remove(key)])
      await expect(call()).rejects.toBeInstanceOf(StoreError);
  });

  test.each([0, 100, partBytes + 1000])(
    "a file of %d bytes is uploaded once and downloaded",
    async (size) => {
      const store = open(`file-${size}`);
      const [source, copy] = [join(place.folder, "source"), join(place.folder, "copy")];
      const contents = Buffer.alloc(size, "0123456789abc");
      writeFileSync(source, contents);
      expect(await store.getFile("f", copy, ignore)).toBe(false);
      expect(await store.putFile("f", source, ignore)).toBe(true);
      writeFileSync(source, "other");
      expect(await store.putFile("f", source, ignore)).toBe(false);
      let doneBytes = 0;
      expect(await store.getFile("f", copy, (done) => (doneBytes = done))).toBe(true);
      expect(doneBytes).toBe(size);
      expect(readFileSync(copy).equals(contents)).toBe(true);
    },
  );
}

describe("file://", () => {
  contract((prefix) => openStore(`file://${place.folder}/store/${prefix}`, { endpoint: "", env: {} }));
});

if (minioPath !== null)
  describe("s3://", () => {
    contract((prefix) => openS3(server.url(prefix)));

    test("a missing bucket is an error", async () => {
      const store = openS3("s3://no-such-bucket/p");
      const calls = [
        store.get("k"),
        store.sizeOf("k"),
        store.list(""),
        store.put("k", bytes("")),
        store.remove("k"),
      ];
      for (const outcome of await Promise.allSettled(calls))
        expect(outcome.status === "rejected" && String(outcome.reason)).toContain("404 NoSuchBucket");
    });

    test("a wrong secret is an error that says what to do", async () => {
      const store = openS3(server.url("p"), { ...server.env, AWS_SECRET_ACCESS_KEY: "not-the-secret" });
      await expect(store.get("k")).rejects.toThrow(
        /^cannot read s3:\/\/vlot-test\/p\/k: .* 403 SignatureDoesNotMatch.*renew/,
      );
    });

    // Writing 1,005 objects takes several seconds.
    long(test)("a listing has more than one page, and objects survive a restart", async () => {
      const store = openS3(server.url("pages + é"));
      const keys = Array.from({ length: 1005 }, (_, at) => `log/${String(at).padStart(4, "0")}`);
      for (const key of keys) await store.put(key, bytes(""));
      await server.stop();
      await server.start();
      expect(await keysOf(store, "log/")).toEqual(keys);
      expect(await keysOf(store, "log/", keys[1])).toEqual(keys.slice(2));
    });
  });
