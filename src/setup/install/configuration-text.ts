// The texts that install.sh writes to a configuration file and to the service's environment file. The lines that an operator has added stay.

import { utf8Of } from "../../base/byte-strings.ts";
import { quoteArgument } from "../../base/quoting.ts";
import { withoutMark } from "../../config/configuration-file.ts";
import { type GivenSetting, isSameOption } from "./given-settings.ts";

const blockStart = "# The flags of install.sh:";
const blockEnd = "# End of the flags of install.sh.";

/** The line of a setting. Its file is in `folder`. */
export function lineOf({ file, name, words }: GivenSetting, folder: string): string {
  const values = file === undefined ? words : [utf8Of(`${folder}/${file.name}`)];
  return [name, ...values.map(quoteArgument)].join(" ");
}

/** `text` without the flags of the earlier command, which a corrected command replaces as a whole. */
export function withoutEarlierFlags(text: string): string {
  const lines = linesIn(text);
  const [from, to] = [lines.indexOf(blockStart), lines.indexOf(blockEnd)];
  return from < 0 || to < from ? text : textOf(lines.toSpliced(from, to + 1 - from));
}

/**
 * `text` with the lines of `settings` in the place of others for the same options. The lines of `defaults` stay, and are overridden,
 * so that they apply again when a corrected command lacks the flag.
 */
export function withSettings(
  text: string,
  settings: readonly GivenSetting[],
  folder: string,
  defaults: string,
): string {
  const kept = new Set(linesIn(defaults));
  const lines = linesIn(text).filter(
    (line) => kept.has(line) || !settings.some((each) => replaces(each, line)),
  );
  const linesOf = (areFlags: boolean): string[] =>
    settings.filter((each) => isFlag(each) === areFlags).map((each) => lineOf(each, folder));
  const flags = linesOf(true);
  const block = flags.length === 0 || lines.includes(blockStart) ? flags : [blockStart, ...flags, blockEnd];
  return textOf([...lines, ...linesOf(false), ...block]);
}

/** Whether it comes from a flag, and is no secret. */
export function isFlag({ file, source }: GivenSetting): boolean {
  return source.startsWith("--") && file === undefined;
}

/** An environment file in which `variables` take the place of all of AWS. Both systemd and a shell read the values as they are. */
export function withAwsVariables(text: string, variables: readonly (readonly [string, string])[]): string {
  const added = variables.map(([name, value]) =>
    /^[\w:/.+=@-]*$/.test(value)
      ? `${name}=${value}`
      : `${name}="${utf8Of(value).replace(/["\\`$]/g, "\\$&")}"`,
  );
  return textOf([...linesIn(text).filter((line) => !/^\s*AWS_\w+\s*=/.test(line)), ...added]);
}

/** Several lines may have the name `user` or `include`; the first word tells them apart. */
function replaces({ name, words }: GivenSetting, line: string): boolean {
  const [first = "", second] = line.trim().split(/\s+/);
  const isRepeatable = name === "user" || name === "include" || name === "client-output-buffer-limit";
  return isSameOption(name, first.toLowerCase()) && (!isRepeatable || second === words[0]);
}

/** Without their line endings. */
export function linesIn(text: string): string[] {
  return text === ""
    ? []
    : withoutMark(text)
        .replace(/\r?\n$/, "")
        .split(/\r?\n/);
}

function textOf(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join("");
}
