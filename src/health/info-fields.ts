// INFO as data: the fields of its text by section, as every monitor of Redis reads them.

export type InfoFields = ReadonlyMap<string, string>;

/** The text of INFO, read. */
export class InfoSections {
  readonly #sections = new Map<string, Map<string, string>>();

  /** `text` is what INFO answers. */
  constructor(text: string) {
    let fields = new Map<string, string>();
    for (const line of text.split("\r\n")) {
      if (line.startsWith("# ")) {
        fields = new Map();
        this.#sections.set(line.slice(2), fields);
        continue;
      }
      const colon = line.indexOf(":");
      if (colon > 0) fields.set(line.slice(0, colon), line.slice(colon + 1));
    }
  }

  /** The fields of a section by its title; empty when it is not there. */
  section(title: string): InfoFields {
    return this.#sections.get(title) ?? new Map<string, string>();
  }

  /** A field of any section; "" when it is not there. */
  get(name: string): string {
    for (const fields of this.#sections.values()) {
      const value = fields.get(name);
      if (value !== undefined) return value;
    }
    return "";
  }
}

/** The parts of a value like `keys=1,expires=0`. */
export function partsOf(value: string): InfoFields {
  return new Map(
    value.split(",").map((part) => {
      const equals = part.indexOf("=");
      return [part.slice(0, equals), part.slice(equals + 1)] as const;
    }),
  );
}
