// Changes the code of a WebAssembly module that has been metered: replaces sequences of instructions within its functions, and adds
// functions for them to call. The functions that were there keep their indexes, and memory is laid out as before.
//
// An added function takes a step when it is entered and in each round of a loop, as all others do (metering.ts). It must not call itself,
// use the C stack, or do arithmetic that can give NaN: the meter's other checks are not added to it.

import { assert } from "../base/assert.ts";
import { assemble, type Names } from "./assembler.ts";
import { ByteWriter } from "./byte-writer.ts";

const valueTypes = { i32: 0x7f, i64: 0x7e, f64: 0x7c } as const;
type ValueType = keyof typeof valueTypes;

/** Code is in the form that assembler.ts reads. */
export interface AddedFunction {
  readonly parameters: Readonly<Record<string, ValueType>>;
  readonly locals?: Readonly<Record<string, ValueType>>;
  readonly result?: ValueType;
  readonly code: string;
}

export interface Patch {
  /** Index of a function. */
  readonly within: number;
  readonly find: string;
  /** How often `find` occurs there; once unless given. */
  readonly count?: number;
  readonly replace: string;
}

export interface PatchSet {
  /** Functions of the module that the code calls by name. */
  readonly known: Names;
  readonly added: Readonly<Record<string, AddedFunction>>;
  readonly patches: readonly Patch[];
  /** Index of the meter's counter. */
  readonly stepsGlobal: number;
}

const sectionIds = { type: 1, import: 2, function: 3, code: 10 } as const;
const headerBytes = 8;
const functionType = 0x60;
const end = 0x0b;

/** A position in a module. */
interface Cursor {
  readonly bytes: Uint8Array;
  at: number;
}

/** `module`, which imports functions only, with the changes. Throws an AssertionError when a patch does not fit it. */
export function patchedModule(module: Uint8Array, set: PatchSet): Uint8Array<ArrayBuffer> {
  const sections = sectionsOf(module);
  const cursorIn = (id: number): Cursor => ({ bytes: sections.get(id) ?? new Uint8Array(1), at: 0 });
  const typeCount = readUnsigned(cursorIn(sectionIds.type));
  const importCount = readUnsigned(cursorIn(sectionIds.import));
  const firstAdded = importCount + readUnsigned(cursorIn(sectionIds.function));
  const names = { ...set.known, ...numbered(Object.keys(set.added), firstAdded) };
  const added = Object.values(set.added);

  const code = cursorIn(sectionIds.code);
  const bodies = Array.from({ length: readUnsigned(code) }, () => readSized(code));
  for (const patch of set.patches) {
    const body = bodies[patch.within - importCount];
    assert(body !== undefined, `a function ${patch.within}`);
    bodies[patch.within - importCount] = patchedBody(body, patch, names);
  }
  for (const one of added) bodies.push(bodyOf(one, names, set.stepsGlobal));

  const typeIndexes = added.map((_, at) => unsignedBytes(typeCount + at));
  sections.set(sectionIds.type, appended(cursorIn(sectionIds.type), added.map(typeOf)));
  sections.set(sectionIds.function, appended(cursorIn(sectionIds.function), typeIndexes));
  sections.set(sectionIds.code, Buffer.concat([unsignedBytes(bodies.length), ...bodies.flatMap(sized)]));
  const parts = [...sections].flatMap(([id, section]) => [
    Uint8Array.of(id),
    unsignedBytes(section.length),
    section,
  ]);
  return Buffer.concat([module.subarray(0, headerBytes), ...parts]);
}

/** By their ids, in their order. */
function sectionsOf(module: Uint8Array): Map<number, Uint8Array> {
  const sections = new Map<number, Uint8Array>();
  const cursor: Cursor = { bytes: module, at: headerBytes };
  while (cursor.at < module.length) sections.set(module[cursor.at++]!, readSized(cursor));
  return sections;
}

function numbered(names: readonly string[], first: number): Names {
  return Object.fromEntries(names.map((name, at) => [name, first + at]));
}

function patchedBody(
  body: Uint8Array,
  { within, find, count = 1, replace }: Patch,
  names: Names,
): Uint8Array {
  const parts = textOf(body).split(textOf(assemble(find, names)));
  assert(
    parts.length - 1 === count,
    `"${find}" ${count} times in function ${within}, not ${parts.length - 1}`,
  );
  return Buffer.from(parts.join(textOf(assemble(replace, names))), "latin1");
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("latin1");
}

function bodyOf({ parameters, locals = {}, code }: AddedFunction, names: Names, steps: number): Uint8Array {
  const step = `
    (global.set ${steps} (i32.sub (global.get ${steps}) (i32.const 1)))
    (i32.lt_s (global.get ${steps}) (i32.const 0)) if unreachable end `;
  const metered = step + code.replace(/;;.*/g, "").replace(/\bloop\b/g, `loop ${step}`);
  const variables = numbered([...Object.keys(parameters), ...Object.keys(locals)], 0);
  const declared = Object.values(locals).flatMap((type) => [1, valueTypes[type]]);
  return Uint8Array.of(
    declared.length / 2,
    ...declared,
    ...assemble(metered, { ...names, ...variables }),
    end,
  );
}

function typeOf({ parameters, result }: AddedFunction): Uint8Array {
  const taken = Object.values(parameters).map((type) => valueTypes[type]);
  const given = result === undefined ? [] : [valueTypes[result]];
  return Uint8Array.of(functionType, taken.length, ...taken, given.length, ...given);
}

/** The vector at `cursor`, which is a count and so many items, with `items` at its end. */
function appended(cursor: Cursor, items: readonly Uint8Array[]): Uint8Array {
  const count = readUnsigned(cursor) + items.length;
  return Buffer.concat([unsignedBytes(count), cursor.bytes.subarray(cursor.at), ...items]);
}

function sized(bytes: Uint8Array): readonly Uint8Array[] {
  return [unsignedBytes(bytes.length), bytes];
}

function unsignedBytes(value: number): Uint8Array {
  const out = new ByteWriter(8);
  out.unsigned(value);
  return out.taken();
}

function readSized(cursor: Cursor): Uint8Array {
  const size = readUnsigned(cursor);
  cursor.at += size;
  return cursor.bytes.subarray(cursor.at - size, cursor.at);
}

function readUnsigned(cursor: Cursor): number {
  let value = 0;
  for (let factor = 1; ; factor *= 128) {
    const byte = cursor.bytes[cursor.at++] ?? 0;
    value += (byte & 0x7f) * factor;
    if (byte < 0x80) return value;
  }
}
