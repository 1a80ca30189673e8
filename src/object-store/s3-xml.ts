// Reads the few elements of S3's XML replies that the store needs. None of them has attributes, or contains an element of its own name.

const entities: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

/** The raw contents of every element called `name`. */
export function elementsOf(xml: string, name: string): readonly string[] {
  return Array.from(xml.matchAll(new RegExp(`<${name}>(.*?)</${name}>`, "gs")), (match) => match[1] ?? "");
}

/** The text of the first element called `name`; "" if there is none. */
export function textOf(xml: string, name: string): string {
  const [raw = ""] = elementsOf(xml, name);
  return raw.replace(/&(#x[0-9a-f]{1,5}|#\d{1,6}|[a-z]+);/gi, (whole, entity: string) =>
    entity.startsWith("#")
      ? String.fromCodePoint(Number(`0${entity.slice(1)}`))
      : (entities[entity] ?? whole),
  );
}

/** An element with `text` as its contents. */
export function element(name: string, text: string): string {
  return `<${name}>${text.replace(/[&<>]/g, (char) => `&#${char.charCodeAt(0)};`)}</${name}>`;
}
