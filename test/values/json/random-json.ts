// Random documents and paths, as text.

const names = ["a", "b", "c", "list", "x_y"];
const pick = (random, items) => items[random.below(items.length)];

/** Its numbers and names are those that `JSON.parse` keeps as they are. */
export function randomDocument(random, depth = 3) {
  const kind = random.below(depth === 0 ? 4 : 8);
  if (kind < 4)
    return pick(random, [
      "null",
      "true",
      "false",
      "0",
      "1",
      "2",
      "-3",
      "2.5",
      '"a"',
      '"b"',
      '""',
      '"line\\n\\"q\\""',
    ]);
  const children = Array.from({ length: random.below(5) }, () => randomDocument(random, depth - 1));
  if (kind < 6) return `[${children.join(",")}]`;
  const from = random.below(names.length);
  return `{${children.map((child, at) => `"${names[(from + at) % names.length]}":${child}`).join(",")}}`;
}

function randomTest(random, depth) {
  const operand = pick(random, ["@", "@.a", "@.b", "@[0]", "@.a.b", "$.a"]);
  const literal = pick(random, ["1", "2.5", "'a'", '"b"', "true", "null"]);
  const kind = random.below(depth === 0 ? 3 : 6);
  if (kind === 0) return pick(random, ["@.a", "@.list", "@[1]", "@.*"]);
  // RFC 9535 takes a missing value for unequal to everything; Redis takes every comparison with it for false.
  if (kind === 1) return `(${operand} != ${literal} && ${operand === "@" ? "@ == @" : operand})`;
  if (kind === 2) return `${operand} ${pick(random, ["==", "<", "<=", ">", ">="])} ${literal}`;
  if (kind === 3) return `!(${randomTest(random, depth - 1)})`;
  return `${randomTest(random, depth - 1)} ${kind === 4 ? "&&" : "||"} ${randomTest(random, depth - 1)}`;
}

/** It means the same in RFC 9535 and in Redis. */
export function randomPath(random) {
  const segments = Array.from({ length: random.below(4) }, () => {
    const name = pick(random, names);
    const selector = pick(random, [
      "*",
      `'${name}'`,
      `"${name}",'a'`,
      "0",
      "1,0",
      "-1",
      "1:",
      ":2",
      "-2:",
      "::2",
      `?(${randomTest(random, 2)})`,
    ]);
    return pick(random, [
      `.${name}`,
      `..${name}`,
      ".*",
      "..*",
      `[${selector}]`,
      `[${selector}]`,
      `..[${selector}]`,
    ]);
  });
  return `$${segments.join("")}`;
}
