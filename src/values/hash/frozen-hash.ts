// A large hash as it was at one moment, written as `HashValue.write` would have written it then, while it changes.

import type { PartWriter } from "../collections/collection.ts";
import type { FrozenTable } from "../collections/frozen-table.ts";
import type { FieldDeadlines } from "./field-deadlines.ts";

/** Made by `HashValue.freeze`. */
export class FrozenHash {
  readonly #rows: FrozenTable;
  /** The hash's own, which go on changing; null if it had none. */
  readonly #deadlines: FieldDeadlines | null;
  /** The old deadlines of the fields whose deadlines have changed; 0 for none. */
  readonly #saved = new Map<string, number>();

  constructor(rows: FrozenTable, deadlines: FieldDeadlines | null) {
    this.#rows = rows;
    this.#deadlines = deadlines;
  }

  /** To be called before the field's deadline changes. */
  saveDeadline(field: string): void {
    if (this.#deadlines !== null && !this.#saved.has(field))
      this.#saved.set(field, this.#deadlines.of(field));
  }

  *write(writer: PartWriter): Generator<void, void, void> {
    const deadlines = this.#deadlines;
    const fields: string[] = [];
    const times: number[] = [];
    yield* this.#rows.write(writer, (field) => {
      const deadlineMs = deadlines === null ? 0 : (this.#saved.get(field) ?? deadlines.of(field));
      if (deadlineMs === 0) return;
      fields.push(field);
      times.push(deadlineMs);
    });
    yield;
    writer.number(deadlines === null ? -1 : fields.length);
    for (const [at, field] of fields.entries()) {
      yield;
      writer.text(field);
      writer.number(times[at] ?? 0);
    }
  }
}
