// A string table as it was at one moment, written out in the order of positions while it changes. The table reports each position before it
// changes, and a row that has yet to be written is saved. So freezing takes constant time, and so does each change.

import type { PartWriter } from "./collection.ts";
import type { Companion, StringTable } from "./string-table.ts";

interface SavedRow {
  readonly text: string;
  readonly companion: string | number | null;
}

/** Made by `StringTable.freeze`. */
export class FrozenTable {
  readonly #table: StringTable;
  readonly #companion: Companion;
  readonly #size: number;
  /** By position. */
  readonly #saved = new Map<number, SavedRow>();
  /** The position that is written next. */
  #next = 0;

  constructor(table: StringTable, companion: Companion) {
    this.#table = table;
    this.#companion = companion;
    this.#size = table.size;
  }

  /** To be called before the row at `position` changes or is taken out. */
  save(position: number): void {
    if (position >= this.#next && position < this.#size && !this.#saved.has(position))
      this.#saved.set(position, this.#rowAt(position));
  }

  /** Writes the count of rows, then each with what belongs to it. Pauses before each row, and tells `wrote` of it. */
  *write(writer: PartWriter, wrote?: (text: string) => void): Generator<void, void, void> {
    writer.number(this.#size);
    while (this.#next < this.#size) {
      yield;
      const position = this.#next++;
      const { text, companion } = this.#saved.get(position) ?? this.#rowAt(position);
      this.#saved.delete(position);
      writer.text(text);
      wrote?.(text);
      if (typeof companion === "string") writer.text(companion);
      else if (companion !== null) writer.number(companion);
    }
  }

  /** Nobody reads on. */
  release(): void {
    this.#table.thaw(this);
  }

  #rowAt(position: number): SavedRow {
    const table = this.#table;
    const text = table.at(position);
    if (this.#companion === "nothing") return { text, companion: null };
    return {
      text,
      companion: this.#companion === "value" ? table.valueAt(position) : table.scoreAt(position),
    };
  }
}
