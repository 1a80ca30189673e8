// Prometheus' text format, version 0.0.4: each family of samples under a line of help and one of its kind.
//
//     # HELP redis_db_keys Keys in the database.
//     # TYPE redis_db_keys gauge
//     redis_db_keys{db="db0"} 17

export type MetricKind = "counter" | "gauge" | "histogram" | "summary";

export type Labels = Readonly<Record<string, string | number>>;

/**
 * A metric whose value is a field of INFO. `field` is left out if it is the name without `_total`, and `kind` if it follows from the name.
 * Both names lack the prefixes of their table.
 */
export type FieldMetric = readonly [name: string, help: string, field?: string, kind?: MetricKind];

export class MetricText {
  #text = "";

  /** The text written so far. Each line ends with a line break. */
  get text(): string {
    return this.#text;
  }

  /** Begins a family; its samples follow. No other has its name. `help` is one sentence. */
  begin(name: string, help: string, kind: MetricKind = name.endsWith("_total") ? "counter" : "gauge"): void {
    this.#text += `# HELP ${name} ${help.replace(/\\/g, "\\\\").replace(/\n/g, "\\n")}\n# TYPE ${name} ${kind}\n`;
  }

  /** `name` is that of the family, or begins with it: `_bucket`, `_sum` and `_count` of a histogram. */
  sample(name: string, value: number, labels?: Labels): void {
    this.#text += `${name}${labels === undefined ? "" : labelText(labels)} ${numberText(value)}\n`;
  }

  /** A family of one sample. */
  single(name: string, help: string, value: number, labels?: Labels): void {
    this.begin(name, help);
    this.sample(name, value, labels);
  }

  /** A family with a sample for each item; nothing without items. */
  each<Item extends { readonly labels: Labels }>(
    items: readonly Item[],
    name: string,
    help: string,
    valueOf: (item: Item) => number,
  ): void {
    if (items.length > 0) this.begin(name, help);
    for (const item of items) this.sample(name, valueOf(item), item.labels);
  }

  /** A family of one sample for each of `metrics` for whose field `valueOf` is not null. */
  fields(prefix: string, metrics: readonly FieldMetric[], valueOf: (field: string) => number | null): void {
    for (const [name, help, field = name.replace(/_total$/, ""), kind] of metrics) {
      const value = valueOf(field);
      if (value === null) continue;
      this.begin(prefix + name, help, kind);
      this.sample(prefix + name, value);
    }
  }
}

function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(String(value))}"`);
  return `{${pairs.join(",")}}`;
}

function escaped(value: string): string {
  return value.replace(/\\/g, "\\\\").replace(/"/g, '\\"').replace(/\n/g, "\\n");
}

function numberText(value: number): string {
  if (value === Infinity) return "+Inf";
  return value === -Infinity ? "-Inf" : String(value);
}
