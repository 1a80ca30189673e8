// How INFO's text is made: sections of fields, chosen by name.

import type { FieldName } from "./described-fields.ts";

/** One line: `name:value`. */
export type Field = readonly [name: FieldName, value: string | number];

export interface Section {
  /** Lower case. */
  readonly name: string;
  readonly title: string;
  /** Selected also by this name. */
  readonly family?: string;
  /** `default`: in a plain INFO; `all`: also in INFO all; `everything`: only there; `named`: only by its name. */
  readonly level: "default" | "all" | "everything" | "named";
  /** Null while there is nothing to say: then the section is left out. */
  fields(): readonly Field[] | null;
}

/** The sections that `names` ask for, in the order of `sections`; no name means the default ones. */
export function selectSections(sections: readonly Section[], names: readonly string[]): Section[] {
  const wanted = new Set(names.map((name) => name.toLowerCase()));
  const levels = new Set<Section["level"]>();
  if (wanted.size === 0 || wanted.has("default")) levels.add("default");
  if (wanted.has("all") || wanted.has("everything")) levels.add("default").add("all");
  if (wanted.has("everything")) levels.add("everything");
  return sections.filter(
    ({ name, family, level }) =>
      levels.has(level) || wanted.has(name) || (family !== undefined && wanted.has(family)),
  );
}

/** A section whose fields may have any names. */
export interface PrintedSection {
  readonly title: string;
  fields(): readonly (readonly [name: string, value: string | number])[] | null;
}

/** The text of `sections`, separated by empty lines. */
export function renderSections(sections: readonly PrintedSection[]): string {
  return sections.flatMap(renderSection).join("\r\n");
}

function renderSection(section: PrintedSection): string | [] {
  const fields = section.fields();
  if (fields === null) return [];
  let text = `# ${section.title}\r\n`;
  for (const [name, value] of fields) text += `${name}:${value}\r\n`;
  return text;
}
