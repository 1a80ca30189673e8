import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { hashOf } from "../../../src/values/collections/string-hash.ts";
import { TextBlocks } from "../../../src/values/collections/text-blocks.ts";
import { limitTexts } from "../../../src/values/collections/text-limits.ts";
import { collectSpares } from "../../../src/values/pages/spare-data.ts";

/** Around every length at which the form of a text changes. */
const lengths = [0, 1, 3, 4, 16, 17, 64, 65, 127, 128, 255, 256, 1022, 1023, 1024, 70_000];

test("texts of every length come back with their values, and only they are found equal", () => {
  const texts = new TextBlocks(true);
  const all = lengths.map((length) => "\xff".repeat(length));
  const addresses = all.map((text, at) => texts.add(text, all[all.length - 1 - at]!));
  for (const [at, address] of addresses.entries()) {
    expect([texts.textAt(address), texts.valueAt(address)]).toEqual([all[at]!, all[all.length - 1 - at]!]);
    expect(texts.hashAt(address, 7)).toBe(hashOf(all[at]!, 7));
    const written: string[] = [];
    const output = {
      bulk: (text: string) => void written.push(text),
      bulkSlice: (bytes: Buffer, from: number, to: number) => void written.push(bytes.latin1Slice(from, to)),
    };
    texts.writeText(address, output);
    texts.writeValue(address, output);
    expect(written).toEqual([all[at]!, all[all.length - 1 - at]!]);
    expect(all.map((text) => texts.isText(address, text))).toEqual(all.map((_, other) => other === at));
  }
  const address = addresses[5]!;
  for (const other of ["", "\xfe", "a\0", "\xff".repeat(15) + "\xfe", "\xff".repeat(17)])
    expect(texts.isText(address, other)).toBe(texts.textAt(address) === other);
});

test("texts are ordered by their bytes", () => {
  const texts = new TextBlocks(false);
  const all = [
    "",
    "\0",
    "a",
    "a\0",
    "ab",
    "b",
    "b".repeat(127),
    "b".repeat(128),
    "b".repeat(2000),
    "\x80",
    "\xff",
  ];
  for (const [at, text] of all.entries()) {
    const address = texts.add(text, "");
    expect(all.map((other) => texts.isBefore(address, other))).toEqual(all.map((_, other) => at < other));
  }
});

test.each([2 ** 20, 3])("what is dead is given back, whatever is replaced and removed", (narrowBlocks) => {
  limitTexts({ bytes: 2 ** 30, excessBytes: 0, texts: 2 ** 31, narrowBlocks });
  const random = new SeededRandom(Number(process.env["SEED"] ?? 4));
  const texts = new TextBlocks(true);
  limitTexts(null);
  const model: { address: number; text: string; value: string }[] = [];
  const randomText = (): string =>
    String(random.below(1000)).repeat(random.below(random.below(12) === 0 ? 500 : 8));
  const settle = (): void => {
    if (texts.isSparse) texts.beginLeaving();
    for (const each of model) {
      const { address } = each;
      if (!texts.isLeaving(address)) continue;
      each.address = texts.copyOut(address);
      texts.leave(address);
    }
    expect(texts.isSparse).toBe(false);
  };
  for (let step = 0; step < 60_000; step++) {
    const at = random.below(model.length + 1);
    const found = model[at];
    const newValue = randomText();
    if (found === undefined || random.below(10) < (step % 20_000 < 10_000 ? 6 : 1)) {
      const text = randomText();
      model.push({ address: texts.add(text, newValue), text, value: newValue });
    } else if (random.below(2) === 0) {
      found.address = texts.setValue(found.address, newValue);
      found.value = newValue;
    } else {
      texts.release(found.address);
      model[at] = model.at(-1)!;
      model.pop();
    }
    if (step % 500 === 0) settle();
    if (step % 5000 > 0) continue;
    for (const { address, text, value } of model)
      expect([texts.textAt(address), texts.valueAt(address)]).toEqual([text, value]);
  }
  for (const { address } of model.splice(0)) texts.release(address);
  settle();
  const pages = texts.sharedParts.flatMap((part) => Array.from(part.pages()));
  expect(pages.map(({ length }) => length)).toEqual([0]);
});

const buffersOf = ({ sharedParts }) => [...sharedParts[0].pages()].map((page) => page.read());

test("records leave a forked block without a copy of it, and both sides keep their texts", () => {
  const texts = new TextBlocks(true);
  const addresses = Array.from({ length: 2000 }, (_, at) => texts.add(`f${at}`, "old".repeat(30)));
  const fork = texts.fork();
  const shared = new Set(buffersOf(fork));
  for (const address of addresses.filter((_, at) => at % 3 === 0)) texts.release(address);
  const moved = addresses.map((address, at) =>
    at % 3 === 2 ? texts.setValue(address, "new".repeat(30)) : address,
  );
  expect(buffersOf(texts).filter((buffer) => shared.has(buffer)).length).toBeGreaterThan(shared.size - 3);

  const other = addresses.map((address) => fork.setValue(address, "own".repeat(30)));
  expect(new Set(other.map((address) => fork.valueAt(address)))).toEqual(new Set(["own".repeat(30)]));
  const last = texts.fork();
  for (const address of moved.filter((_, at) => at % 3 === 2)) last.release(address);
  collectSpares(() => {
    for (const { sharedParts } of [fork, last]) sharedParts[0].free();
  });
  for (const [at, address] of moved.entries())
    if (at % 3 > 0) expect(texts.valueAt(address)).toBe((at % 3 === 1 ? "old" : "new").repeat(30));
});
