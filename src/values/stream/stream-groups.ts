// The consumer groups of one stream, by their names.

import type { SharedPart } from "../pages/forkable.ts";
import { type ItemKind, OrderedItems } from "./ordered-items.ts";
import { compareNames, type GroupsSize, type Named, type StreamGroup } from "./stream-group.ts";

const groupKind: ItemKind<Named, StreamGroup> = {
  compare: compareNames,
  isMutable: true,
  share: (groups) => groups.map((group) => group.fork()),
  release(groups, from, to) {
    for (const group of groups.slice(from, to)) group.free();
  },
};

/** A group that it hands out may be changed until the stream is next forked. */
export class StreamGroups implements SharedPart, GroupsSize {
  /** The sum of the groups' `dataBytes`. */
  bytes = 0;
  readonly #groups: OrderedItems<Named, StreamGroup>;

  constructor(groups: OrderedItems<Named, StreamGroup> = new OrderedItems(groupKind)) {
    this.#groups = groups;
  }

  get size(): number {
    return this.#groups.size;
  }

  find(name: Named): StreamGroup | undefined {
    return this.#groups.find(name)?.countIn(this);
  }

  /** All groups; none may come or go meanwhile. */
  *from(): Generator<StreamGroup, void, void> {
    for (const group of this.#groups.from()) yield group.countIn(this);
  }

  /** Adds a group with a new name. */
  add(group: StreamGroup): void {
    this.#groups.add(group.countIn(this));
    this.bytes += group.dataBytes;
  }

  /** Removes a group that it has handed out, which is not used afterwards. */
  delete(group: StreamGroup): void {
    this.bytes -= group.dataBytes;
    this.#groups.delete(group);
  }

  fork(): StreamGroups {
    const fork = new StreamGroups(this.#groups.fork());
    fork.bytes = this.bytes;
    return fork;
  }

  free(): void {
    this.#groups.free();
  }
}
