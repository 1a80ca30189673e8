import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { numberAt, textAt } from "../../../src/values/collections/listpack-entry.ts";
import {
  bytesOfEntry,
  bytesOfPack,
  checkedListpack,
  copyOfPack,
  emptyListpack,
  endOf,
  entryAt,
  entryCount,
  findEntry,
  firstEntry,
  insertEntry,
  isEnd,
  joinedPacks,
  type Listpack,
  nextEntry,
  previousEntry,
  removeEntries,
  replaceEntry,
} from "../../../src/values/collections/listpack.ts";
import { awkwardText, awkwardTexts } from "./texts.ts";

function packOf(...texts: readonly string[]): Listpack {
  let pack = emptyListpack();
  for (const text of texts) pack = insertEntry(pack, endOf(pack), text);
  return pack;
}

function textsOf(pack: Listpack): string[] {
  const texts: string[] = [];
  for (let at = firstEntry; !isEnd(pack, at); at = nextEntry(pack, at)) texts.push(textAt(pack, at));
  return texts;
}

function hexOf(pack: Listpack): string {
  return pack.toString("hex", 0, bytesOfPack(pack));
}

describe("a listpack", () => {
  test("has the bytes that Redis writes", () => {
    // From DUMP of redis-server 7.0: HSET h a 1 b -1 c 300 d 70000 e hello f 4000000000.
    const hash = packOf("a", "1", "b", "-1", "c", "300", "d", "70000", "e", "hello", "f", "4000000000");
    expect(hexOf(hash)).toBe(
      "370000000c00" +
        "816102" +
        "0101" +
        "816202dfff02" +
        "816302c12c02" +
        "816402f270110104" +
        "8165028568656c6c6f06" +
        "816602f400286bee0000000009" +
        "ff",
    );
  });

  test("gives every text back, in both directions, and finds it", () => {
    const pack = packOf(...awkwardTexts);
    expect(textsOf(pack)).toEqual([...awkwardTexts]);
    expect(entryCount(pack)).toBe(awkwardTexts.length);
    const backwards: string[] = [];
    for (let at = previousEntry(pack, endOf(pack)); at >= 0; at = previousEntry(pack, at))
      backwards.unshift(textAt(pack, at));
    expect(backwards).toEqual([...awkwardTexts]);
    for (const [index, text] of awkwardTexts.entries()) {
      const at = findEntry(pack, text, firstEntry, 1);
      expect([text, textAt(pack, at)]).toEqual([text, text]);
      expect(entryAt(pack, index)).toBe(at);
    }
    expect(findEntry(pack, "absent", firstEntry, 1)).toBe(-1);
    expect(bytesOfPack(packOf("x".repeat(5000))) - bytesOfPack(packOf())).toBe(
      bytesOfEntry("x".repeat(5000)),
    );
  });

  test("reads numbers as Redis does", () => {
    const texts = ["1", "-1.5", "inf", "-inf", "1e300", "9223372036854775807", "x"];
    const pack = packOf(...texts);
    const numbers = texts.map((_, index) => numberAt(pack, entryAt(pack, index)));
    expect(numbers).toEqual([1, -1.5, Infinity, -Infinity, 1e300, 2 ** 63, NaN]);
  });

  test("findEntry() looks only at every step", () => {
    const pack = packOf("a", "b", "b", "c");
    expect(findEntry(pack, "b", firstEntry, 2)).toBe(entryAt(pack, 2));
    expect(findEntry(pack, "c", firstEntry, 2)).toBe(-1);
  });

  test("is an array of texts under any changes", () => {
    const seed = Number(process.env["SEED"] ?? 4);
    const random = new SeededRandom(seed);
    const model: string[] = [];
    let pack = emptyListpack();
    for (let step = 0; step < 6000; step++) {
      const index = random.below(model.length + 1);
      const offset = index === model.length ? endOf(pack) : entryAt(pack, index);
      const text = awkwardText(random);
      const action = random.below(step % 2000 < 1000 ? 10 : 4);
      if (action > 3) {
        model.splice(index, 0, text);
        pack = insertEntry(pack, offset, text);
      } else if (index < model.length && action > 1) {
        model[index] = text;
        pack = replaceEntry(pack, offset, text);
      } else if (index < model.length) {
        const count = 1 + random.below(Math.min(5, model.length - index));
        model.splice(index, count);
        pack = removeEntries(pack, offset, count);
      }
      if (step % 50 > 0) continue;
      expect([seed, step, textsOf(pack)]).toEqual([seed, step, model]);
      expect(entryCount(pack)).toBe(model.length);
      expect(textsOf(checkedListpack(copyOfPack(pack))!)).toEqual(model);
      expect(pack.length).toBeLessThan(bytesOfPack(pack) * 2 + 100);
    }
  });

  test("joinedPacks() puts one behind the other", () => {
    expect(textsOf(joinedPacks(packOf("a", "1"), packOf("b")))).toEqual(["a", "1", "b"]);
    expect(hexOf(joinedPacks(packOf("a", "1"), packOf("b")))).toBe(hexOf(packOf("a", "1", "b")));
  });
});

describe("checkedListpack()", () => {
  test("refuses what is no listpack", () => {
    const sound = copyOfPack(packOf("a", "12345", "x".repeat(200)));
    expect(checkedListpack(sound)).not.toBeNull();
    expect(checkedListpack(Buffer.alloc(0))).toBeNull();
    for (let cut = 0; cut < sound.length; cut++) expect(checkedListpack(sound.subarray(0, cut))).toBeNull();
    const [tooMany, longer] = [Buffer.from(sound), Buffer.concat([sound, Buffer.of(0xff)])];
    tooMany[4] = 4;
    longer[0]!++;
    expect([checkedListpack(tooMany), checkedListpack(longer)]).toEqual([null, null]);
  });

  test("takes the count that Redis leaves out of long ones", () => {
    const uncounted = copyOfPack(packOf("a", "b"));
    uncounted.writeUInt16LE(0xffff, 4);
    expect(entryCount(checkedListpack(uncounted)!)).toBe(2);
  });

  test("lets nothing through in which a walk could get lost", () => {
    const random = new SeededRandom(9);
    const sound = copyOfPack(packOf("a", "12345", "x".repeat(130), "-70000", "y"));
    let accepted = 0;
    for (let round = 0; round < 50_000; round++) {
      const bytes = Buffer.from(sound);
      for (let change = random.below(3); change >= 0; change--)
        bytes[random.below(bytes.length)] = random.below(256);
      const pack = checkedListpack(bytes);
      if (pack === null) continue;
      accepted++;
      const texts = textsOf(pack);
      expect(texts.length).toBe(entryCount(pack));
      expect(textAt(pack, previousEntry(pack, endOf(pack)))).toBe(texts.at(-1) ?? "");
    }
    expect(accepted).toBeGreaterThan(1000);
  });
});
