// Generates the tables of docs/reference/options.md from the option table.

import { placeholder, rangeOf } from "../../src/config/help.ts";
import { isComparedOn, isCopiedBy, optionGroups, type OptionRow } from "../../src/config/option.ts";
import { options } from "../../src/config/options.ts";
import { inapplicableGroups } from "../../src/config/inapplicable-settings.ts";
/** The tables of all options for docs/reference/options.md, in Markdown. */
export function optionTable(): string {
  const parts = optionGroups.map((group) => {
    const rows = options
      .filter((row) => row.group === group)
      .map(
        (row) =>
          `| \`${row.name}\` | ${typeOf(row)} | ${row.default === "" ? "" : `\`${row.default}\``} | ${changeOf(row)} | ${sharingOf(row)} | ${row.help.replaceAll("|", "\\|")} |`,
      );
    const title = `## ${group.slice(0, 1).toUpperCase()}${group.slice(1)}`;
    return [
      title,
      "",
      "| option | value | default | can be changed | among nodes | description |",
      "| --- | --- | --- | --- | --- | --- |",
      ...rows,
      "",
    ].join("\n");
  });
  return parts.join("\n");
}

const outcomes = {
  ignored: "stored",
  kept: "accepted",
  fixed: "refused",
  refused: "refused, also at the start",
};

/** The options of other servers that have no effect. */
export function inapplicableTable(): string {
  const rows = inapplicableGroups.map(({ kind, settings, why }) => {
    const names = Object.entries(settings).map(([name, values]) => {
      const value = typeof values === "string" ? values : values[0];
      return kind === "ignored" || value === "" ? `\`${name}\`` : `\`${name} ${value}\``;
    });
    return `| ${why} | ${outcomes[kind]} | ${names.join(", ")} |`;
  });
  return ["| reason | another value is | options |", "| --- | --- | --- |", ...rows, ""].join("\n");
}

function typeOf(row: OptionRow): string {
  switch (row.type) {
    case "integer":
      return row.unit === undefined ? rangeOf(row) : `${row.unit}, ${rangeOf(row)}`;
    case "memory":
      return `bytes, ${rangeOf(row)}`;
    case "enum":
    case "boolean":
      return placeholder(row).split("|").join(", ");
    case "string":
      return "text";
    default:
      return placeholder(row).replace(/[<>]/g, "");
  }
}

function changeOf(row: OptionRow): string {
  switch (row.when) {
    case "start":
      return "at start";
    case "init":
      return "at start, until INIT/JOIN";
    case undefined:
      return row.scope === "cluster" ? "any time, on all nodes" : "any time";
  }
}

function sharingOf(row: OptionRow): string {
  if (row.type === "enum" && row.sameAs !== undefined) return `as \`${row.sameAs}\``;
  return [...(isComparedOn(row, false) ? ["equal"] : []), ...(isCopiedBy(row, false) ? ["copied"] : [])].join(
    ", ",
  );
}
