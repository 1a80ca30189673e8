// Generates the tables of docs/reference/info.md from the descriptions of INFO's fields.

import type { DescribedSection } from "../../src/server/metrics/described-fields.ts";
import { redisSections } from "../../src/server/metrics/described-redis-fields.ts";
import { vlotSections } from "../../src/server/metrics/described-vlot-fields.ts";
import { tableOf } from "./markdown.ts";

const sections: readonly DescribedSection[] = [...redisSections, ...vlotSections];

/** The names of all fields, with their placeholders. */
export const describedFields: readonly string[] = sections.flatMap(({ fields }) => fields.flatMap(namesIn));

/** A heading and a table for each section, in Markdown. */
export function infoTables(): string {
  const parts = sections.map(({ name, about, fields }) => {
    const rows = fields.map((row) => [`\`${namesIn(row).join("`, `")}\``, row[0]]);
    return `## ${name}\n\n${about === undefined ? "" : `${about}\n\n`}${tableOf(["fields", "meaning"], rows)}`;
  });
  return parts.join("\n");
}

function namesIn([, ...lists]: DescribedSection["fields"][number]): string[] {
  return lists.flatMap((list) => list.split(" "));
}
