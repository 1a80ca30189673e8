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

const sectionIds = { type: 1, import: 2, function: 3, memory: 5, export: 7, code: 10 } as const;
const headerBytes = 8;
const functionType = 0x60;
const end = 0x0b;

/** A position in a module. */
export interface Cursor {
  readonly bytes: Uint8Array;
  at: number;
}

/** What is done to all of a module's functions. */
export interface Rewriting {
  /** These take no steps. */
  readonly added: Readonly<Record<string, AddedFunction>>;
  /** The name of the added function that is exported to the host. */
  readonly exported: string;
  readonly memoryPages: number;
  /** Gives the new body for an old one. `names` are those of the added functions. */
  readonly rewrite: (body: Uint8Array, parameterCount: number, names: Names) => Uint8Array;
}

/** A module that is being changed. */
interface Parts {
  readonly header: Uint8Array;
  readonly sections: Map<number, Uint8Array>;
  readonly bodies: Uint8Array[];
  readonly importCount: number;
}

/** `module`, which imports functions only, with the changes. Throws an AssertionError when a patch does not fit it. */
export function patchedModule(module: Uint8Array, set: PatchSet): Uint8Array<ArrayBuffer> {
  const parts = partsOf(module);
  const { bodies, importCount } = parts;
  const names = { ...set.known, ...numbered(Object.keys(set.added), importCount + bodies.length) };
  for (const patch of set.patches) {
    const body = bodies[patch.within - importCount];
    assert(body !== undefined, `a function ${patch.within}`);
    bodies[patch.within - importCount] = patchedBody(body, patch, names);
  }
  const added = Object.values(set.added).map((one) => metered(one, set.stepsGlobal));
  return joined(parts, added, names);
}

/** `module`, which imports functions only, with each of its functions rewritten. */
export function rewrittenModule(module: Uint8Array, rewriting: Rewriting): Uint8Array<ArrayBuffer> {
  const { added, exported, memoryPages, rewrite } = rewriting;
  const parts = partsOf(module);
  const { sections, bodies, importCount } = parts;
  const names = numbered(Object.keys(added), importCount + bodies.length);
  const parameterCounts = itemsOf(cursorIn(sections, sectionIds.type), (types) => {
    types.at++;
    const [parameters] = [readSized(types), readSized(types)];
    return parameters.length;
  });
  for (const [at, type] of itemsOf(cursorIn(sections, sectionIds.function), readUnsigned).entries())
    bodies[at] = rewrite(bodies[at]!, parameterCounts[type]!, names);
  const size = unsignedBytes(memoryPages);
  sections.set(sectionIds.memory, Uint8Array.of(1, 1, ...size, ...size));
  const entry = Uint8Array.of(
    exported.length,
    ...Buffer.from(exported),
    0,
    ...unsignedBytes(names[exported]!),
  );
  sections.set(sectionIds.export, appended(cursorIn(sections, sectionIds.export), [entry]));
  return joined(parts, Object.values(added), names);
}

function partsOf(module: Uint8Array): Parts {
  const sections = sectionsOf(module);
  const bodies = itemsOf(cursorIn(sections, sectionIds.code), readSized);
  const importCount = readUnsigned(cursorIn(sections, sectionIds.import));
  return { header: module.subarray(0, headerBytes), sections, bodies, importCount };
}

function cursorIn(sections: Parts["sections"], id: number): Cursor {
  return { bytes: sections.get(id) ?? new Uint8Array(1), at: 0 };
}

/** Reads a count, and then that many items. */
function itemsOf<Item>(cursor: Cursor, read: (cursor: Cursor) => Item): Item[] {
  return Array.from({ length: readUnsigned(cursor) }, () => read(cursor));
}

function joined(
  { header, sections, bodies }: Parts,
  added: readonly AddedFunction[],
  names: Names,
): Uint8Array<ArrayBuffer> {
  for (const one of added) bodies.push(bodyOf(one, names));
  const typeCount = readUnsigned(cursorIn(sections, sectionIds.type));
  const typeIndexes = added.map((_, at) => unsignedBytes(typeCount + at));
  sections.set(sectionIds.type, appended(cursorIn(sections, sectionIds.type), added.map(typeOf)));
  sections.set(sectionIds.function, appended(cursorIn(sections, sectionIds.function), typeIndexes));
  sections.set(sectionIds.code, Buffer.concat([unsignedBytes(bodies.length), ...bodies.flatMap(sized)]));
  const parts = [...sections].flatMap(([id, section]) => [
    Uint8Array.of(id),
    unsignedBytes(section.length),
    section,
  ]);
  return Buffer.concat([header, ...parts]);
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

function metered(added: AddedFunction, steps: number): AddedFunction {
  const step = `
    (global.set ${steps} (i32.sub (global.get ${steps}) (i32.const 1)))
    (i32.lt_s (global.get ${steps}) (i32.const 0)) if unreachable end `;
  return { ...added, code: step + added.code.replace(/;;.*/g, "").replace(/\bloop\b/g, `loop ${step}`) };
}

function bodyOf({ parameters, locals = {}, code }: AddedFunction, names: Names): Uint8Array {
  const variables = numbered([...Object.keys(parameters), ...Object.keys(locals)], 0);
  const declared = Object.values(locals).flatMap((type) => [1, valueTypes[type]]);
  return Uint8Array.of(declared.length / 2, ...declared, ...assemble(code, { ...names, ...variables }), end);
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

/** Reads a number of variable length (LEB128). */
export function readUnsigned(cursor: Cursor): number {
  let value = 0;
  for (let factor = 1; ; factor *= 128) {
    const byte = cursor.bytes[cursor.at++] ?? 0;
    value += (byte & 0x7f) * factor;
    if (byte < 0x80) return value;
  }
}
