// Counts the work and the allocations of vlot's code, whether or not the code charges them to a budget. Preloaded into a process of its
// own, it adds a counter to every block and loop of `src` and of the regular expression engine, and wraps the built-in functions whose time
// follows the size of their operands. The counts do not depend on the machine or its load.
//
// Not counted: comparing and hashing strings, and WebAssembly. `npm run bench:times` measures those.

import { readFileSync } from "node:fs";
import { plugin, Transpiler } from "bun";

const counts = { steps: 0, bytes: 0, copied };
Object.assign(globalThis, { workCounts: counts });

/** Steps for a byte that native code copies or scans, and for an element of an array. */
const perByte = 1 / 16;
const perElement = 1 / 2;
const bytesPerElement = 8;

const transpiler = new Transpiler({ loader: "ts", target: "bun" });

plugin({
  name: "counting",
  setup(build) {
    build.onLoad({ filter: /\/(src\/.*\.ts|re2js\/.*\.m?js)$/ }, ({ path }) => ({
      contents: withCounters(transpiler.transformSync(readFileSync(path, "utf8"))),
      loader: "js",
    }));
  },
});

/** The transpiler ends a line after the head of each block, and after the head of a loop without braces. */
function withCounters(code) {
  const counted = code
    .replace(/^(?! *switch )(.*(?:\)|=>|\bdo) \{)$/gm, "$1 $$counts.steps++;")
    .replace(/^ *(?:(?:for|while) \(.*\)|do)$/gm, "$& if ($$counts.steps++ < 0); else")
    .replace(/(\[\.\.\.|new (?:Set|Map)\()([\w.#]+(?:\(\))?)(?=[,\])])/g, "$1$$counts.copied($2)");
  return `var $counts = globalThis.workCounts; ${counted}`;
}

/** Counts a collection that is spread, or given to a constructor. */
function copied(collection) {
  const length = collection?.length ?? collection?.size ?? 0;
  counts.steps += length * perElement;
  counts.bytes += length * bytesPerElement;
  return collection;
}

/** `size` gives the elements or bytes that a call has passed, from its receiver, its result and its arguments. */
function wrap(owner, names, [steps, bytes], size) {
  for (const name of names.split(" ")) {
    const original = owner[name];
    owner[name] = function (...args) {
      const result = original.apply(this, args);
      const passed = size(this, result, args) || 0;
      counts.steps += passed * steps;
      counts.bytes += passed * bytes;
      return result;
    };
  }
}

const own = (self) => self.length;
const made = (_, result) => result.length;
const searched = (self, found, args) => (found < 0 ? self.length : found) - Math.max(0, args[1] ?? 0);
const range = (self, from = 0, to = self.length) => Math.max(0, Math.min(to, self.length) - from);
const sorted = (self) => self.length * Math.log2(self.length + 1);

for (const [owner, steps, bytes] of [
  [Array.prototype, perElement, bytesPerElement],
  [Object.getPrototypeOf(Uint8Array.prototype), perByte, 1],
]) {
  wrap(owner, "indexOf", [steps, 0], searched);
  wrap(owner, "includes lastIndexOf reverse", [steps, 0], own);
  wrap(owner, "sort", [steps, 0], sorted);
  wrap(owner, "toSorted", [steps, 1], sorted);
  wrap(owner, "fill", [steps, 0], (self, _, args) => range(self, args[1], args[2]));
  wrap(owner, "copyWithin", [steps, 0], (self, _, args) => range(self, args[1], args[2]));
  wrap(owner, "slice toReversed", [steps, bytes], made);
  // A callback without braces has no counter.
  wrap(owner, "map filter reduce forEach", [1, bytes], own);
}
for (const name of ["some", "every", "find", "findIndex", "findLast", "findLastIndex"]) {
  const original = Array.prototype[name];
  // oxlint-disable-next-line no-extend-native -- this process only measures
  Array.prototype[name] = function (test) {
    return original.call(this, (element, at, all) => {
      counts.steps++;
      return test(element, at, all);
    });
  };
}
wrap(Array.prototype, "concat flat flatMap toSpliced", [perElement, bytesPerElement], made);
wrap(Array.prototype, "splice", [perByte, 0], (self, _, args) => range(self, args[0]));
wrap(Array.prototype, "join", [perByte, 1], made);
wrap(Array, "from", [1, bytesPerElement], made);
wrap(Object, "keys values entries", [1, bytesPerElement], made);
wrap(Object.getPrototypeOf(Uint8Array.prototype), "set", [perByte, 0], (_, __, args) => args[0].length);
wrap(Buffer, "alloc allocUnsafe allocUnsafeSlow concat", [0, 1], made);
wrap(Buffer.prototype, "latin1Slice toString", [perByte, 1], made);
wrap(Buffer.prototype, "latin1Write write copy", [perByte, 0], (_, written) => written);
wrap(String.prototype, "indexOf", [perByte, 0], searched);
wrap(String.prototype, "includes split", [perByte, 0], own);
wrap(String.prototype, "toLowerCase toUpperCase replace replaceAll repeat", [perByte, 1], made);

for (const type of [Uint8Array, Uint16Array, Uint32Array, Int32Array, Float32Array, Float64Array])
  globalThis[type.name] = new Proxy(type, {
    construct(_, args) {
      const array = new type(args[0], args[1], args[2]);
      if (args[0]?.byteLength === undefined || ArrayBuffer.isView(args[0])) counts.bytes += array.byteLength;
      return array;
    },
  });
