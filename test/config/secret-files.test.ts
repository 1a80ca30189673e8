import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeTarget } from "../../src/cli/connection-flags.ts";
import { redisAddress } from "../../src/cli/import/redis-address.ts";
import { printedConfig } from "../../src/config/help.ts";
import { environmentNameOf, options } from "../../src/config/options.ts";
import { rewriteText } from "../../src/config/rewrite.ts";
import { keyPasswordIn, readSecretFile } from "../../src/config/secret-files.ts";
import { startFiles } from "../../src/config/start-files.ts";
import { served } from "./in-memory-files.ts";
import { flagsFor, secretFor } from "./secret-samples.ts";

const folder = mkdtempSync(join(tmpdir(), "vlot-secrets-"));
afterAll(() => rmSync(folder, { recursive: true }));

function written(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

const passwordIn = (text: string): string =>
  served(["--requirepass-file", "s"], { s: text }).config.get("requirepass");

test.each(options.filter(({ secret }) => secret === true).map((row) => [row.name, row] as const))(
  "%s comes from a file by flag, variable and configuration file, and is never printed or rewritten",
  (name, row) => {
    const secret = secretFor(name, "hunter2");
    const flags = flagsFor(name);
    const ofFlags = rewriteText("", served(flags).config).replace(/^#.*\n/, "");
    const files = { s: `${secret}\n`, "v.conf": `${name}-file s\n` };
    for (const { config, warnings } of [
      served([`--${name}-file`, "s", ...flags], files),
      served(flags, files, { [`${environmentNameOf(row)}_FILE`]: "s" }),
      served(["v.conf", ...flags], files),
    ]) {
      expect([config.text(name), warnings]).toEqual([secret, []]);
      expect(printedConfig(config)).not.toContain(secret);
      const rewritten = `${name}-file s\n`;
      expect(rewriteText(`${name} old\n${rewritten}${ofFlags}`, config)).toBe(`${rewritten}${ofFlags}`);
      expect(config.set([name, secretFor(name, "changed")])).toBeNull();
      expect(rewriteText(ofFlags, config)).toMatch(new RegExp(`^${ofFlags}# .*\n(raft\\.)?${rewritten}$`));
    }
  },
);

test.each([
  ["a b", "a b"],
  ["a\n", "a"],
  ["a\r\n", "a"],
  ["\xef\xbb\xbfa\r\n", "a"],
  ['"#\\n\xc3\xa9\xff"\n', '"#\\n\xc3\xa9\xff"'],
])("the file %j has the secret %j", (text, secret) => {
  expect(passwordIn(text)).toBe(secret);
});

test("white space belongs to the secret, with a warning", () => {
  const { config, warnings } = served(["--requirepass-file", "s"], { s: "a \r\n" });
  expect([config.get("requirepass"), warnings]).toEqual(["a ", [expect.stringContaining("white space")]]);
});

test.each([
  ["", "is empty"],
  ["\n", "is empty"],
  ["\xef\xbb\xbf \r\n", "is empty"],
  ["hunter2\n\n", "must have only one line"],
  ["hunter2\r", "must have only one line"],
  ["# comment\nhunter2\n", "must have only one line"],
  ["\xff\xfeh\0", "is in UTF-16"],
  ["h\0u\0", "contains a NUL byte"],
])("the file %j stops the start: it %s", (text, problem) => {
  expect(() => passwordIn(text)).toThrow(new RegExp(`^--requirepass-file: 's' ${problem}(?!.*hunter2)`));
});

test("a path that cannot be read, or has no end, is an error, and the largest secret is not", () => {
  const largest = "x".repeat(16_384);
  expect(readSecretFile(written("largest", `\ufeff${largest}\r\n`), "here")).toBe(largest);
  for (const [path, problem] of [
    [join(folder, "missing"), /^here: cannot read the secret from '.*missing': ENOENT/],
    [folder, /EISDIR/],
    ["/dev/zero", /is too large/],
    [written("large", `${largest}x`), /is too large/],
    [written("longer", `\ufeff${largest}\r\nx`), /is too large/],
  ] as const)
    expect(() => readSecretFile(path, "here")).toThrow(problem);
});

const valueLine = "requirepass value\n";
const fileLine = "requirepass-file s\n";

test.each([
  [valueLine, { VLOT_REQUIREPASS_FILE: "s" }, [], "file", "requirepass at v.conf:1 is ignored"],
  ["", { VLOT_REQUIREPASS: "value" }, ["--requirepass-file", "s"], "file", "VLOT_REQUIREPASS is ignored"],
  [fileLine, { VLOT_REQUIREPASS: "value" }, [], "value", "requirepass-file at v.conf:1 is ignored"],
  [valueLine + fileLine, {}, [], "value", "requirepass-file at v.conf:2 is ignored"],
  ["", { VLOT_REQUIREPASS: "value", VLOT_REQUIREPASS_FILE: "gone" }, [], "value", "_FILE is ignored"],
  [fileLine, { VLOT_REQUIREPASS: "" }, [], "file", null],
  [valueLine, { VLOT_REQUIREPASS_FILE: "" }, [], "value", null],
])(
  "with the lines %j, the variables %j and the flags %j, the %s is used",
  (lines, env, flags, used, warning) => {
    const { config, warnings } = served(["v.conf", ...flags], { "v.conf": lines, s: "file" }, env);
    expect(config.get("requirepass")).toBe(used);
    expect(warnings).toEqual(warning === null ? [] : [expect.stringContaining(warning)]);
    const rewritten = { "v.conf": rewriteText(lines, config), s: "file" };
    expect(served(["v.conf"], rewritten).config.get("requirepass")).toBe(used);
  },
);

test("subcommands take a password from the file of a flag or a variable", () => {
  const [flagFile, envFile] = [written("flag", "by flag\n"), written("env", "é\n")];
  const env = { VLOT_REQUIREPASS_FILE: envFile, REDISCLI_AUTH: "other" };
  const passwordOf = (flags: Record<string, string>, more = {}) =>
    nodeTarget("6379", new Map(Object.entries(flags)), { ...env, ...more }).login?.password;
  expect(passwordOf({})).toBe("\xc3\xa9");
  expect(passwordOf({}, { VLOT_REQUIREPASS: "value" })).toBe("value");
  expect(passwordOf({ "password-file": flagFile })).toBe("by flag");
  expect(() => passwordOf({ "password-file": flagFile, password: "x" })).toThrow("give either");
  expect(() => passwordOf({}, { VLOT_REQUIREPASS_FILE: folder })).toThrow(
    "VLOT_REQUIREPASS_FILE: cannot read",
  );
  expect(redisAddress("redis://app@host", flagFile).login).toEqual({ user: "app", password: "by flag" });
  expect(keyPasswordIn({ PASS_FILE: envFile }, "PASS")).toBe("é");
});

test("a child process gets the current contents of a secret file that was replaced", () => {
  const path = written("rotated", "first");
  expect(readSecretFile(path, "here")).toBe("first");
  renameSync(written("next", "second"), path);
  const passed: readonly { path: string; text: string }[] = JSON.parse(
    startFiles.forChild().stdin.toString(),
  );
  expect(passed.find((file) => file.path === path)?.text).toBe("second");
});
