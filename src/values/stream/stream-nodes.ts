// The nodes of a stream by their IDs, with the figures that follow from them.

import { type SharedPart, type TableReader, type TableWriter } from "../pages/forkable.ts";
import { type Page, type Pager, readAhead } from "../pages/page.ts";
import { type ItemKind, OrderedItems, type ReadonlyItems } from "./ordered-items.ts";
import { emptyRadixTreeSize, radixNodesFor } from "./radix-tree-size.ts";
import { compareIds, type StreamId } from "./stream-id.ts";
import { StreamNode } from "./stream-node.ts";
import { readId, writeId } from "./stream-parts.ts";

const nodeKind: ItemKind<StreamId, StreamNode> = {
  compare: compareIds,
  share(nodes) {
    for (const node of nodes) node.page.share();
    return nodes.slice();
  },
  release(nodes, from, to) {
    for (let at = from; at < to; at++) nodes[at]!.page.release();
  },
};

/** Only `own` gives a node that may be changed. */
export class StreamNodes implements SharedPart {
  /** The sum of `dataBytes` of the nodes. A caller that changes a node updates it. */
  dataBytes = 0;
  /** How many nodes Redis' radix tree would have. */
  radixTreeSize = emptyRadixTreeSize;
  readonly #nodes: OrderedItems<StreamId, StreamNode>;
  #pager: Pager | null = null;

  constructor(nodes: OrderedItems<StreamId, StreamNode> = new OrderedItems(nodeKind)) {
    this.#nodes = nodes;
  }

  /** Reads what `write` wrote. */
  static read(reader: TableReader): StreamNodes {
    const nodes = new StreamNodes();
    for (let left = reader.double("count of nodes"); left > 0; left--)
      nodes.#nodes.append(new StreamNode(readId(reader), reader.page()));
    nodes.dataBytes = reader.double("size");
    nodes.radixTreeSize = reader.double("size of the radix tree");
    return nodes;
  }

  get all(): ReadonlyItems<StreamId, StreamNode> {
    return this.#nodes;
  }

  /** The node where `id` is, if it is anywhere: the last that begins at or before it, or the first. */
  nodeFor(id: StreamId): StreamNode | undefined {
    return this.#nodes.nearest(id);
  }

  /** `node`, which is inside, or a copy that takes its place if a fork shares it. */
  own(node: StreamNode): StreamNode {
    return this.#nodes.replace(node, ownNode);
  }

  /** As `own`, for the last node. */
  ownLast(): StreamNode {
    return this.#nodes.replaceLast(ownNode);
  }

  /** `isLast`: no other node has a higher ID, but one may have the same. */
  add(node: StreamNode, isLast: boolean): void {
    this.#count(node, 1);
    node.page.attach(this.#pager);
    if (isLast) this.#nodes.append(node);
    else this.#nodes.add(node);
  }

  /** Removes the node with this ID, which cannot be read afterwards. */
  delete(id: StreamId): void {
    const node = this.#nodes.find(id)!;
    this.#nodes.delete(id);
    this.#count(node, -1);
  }

  /** Starts to load the nodes from `id` on. */
  readAhead(id: StreamId): void {
    if (this.#pager !== null) readAhead(this.pages(id));
  }

  fork(): StreamNodes {
    const fork = new StreamNodes(this.#nodes.fork());
    fork.dataBytes = this.dataBytes;
    fork.radixTreeSize = this.radixTreeSize;
    fork.#pager = this.#pager;
    return fork;
  }

  free(): void {
    this.#nodes.free();
  }

  attach(pager: Pager): void {
    if (this.#pager !== null) return;
    this.#pager = pager;
    for (const page of this.pages()) page.attach(pager);
  }

  *pages(from?: StreamId): Generator<Page, void, void> {
    for (const { page } of this.#nodes.from(from)) yield page;
  }

  write(writer: TableWriter): void {
    writer.number(this.#nodes.size);
    for (const node of this.#nodes.from()) {
      writeId(writer, node);
      writer.page(node.page);
    }
    writer.number(this.dataBytes);
    writer.number(this.radixTreeSize);
  }

  /** `node` is not among the nodes: it is about to be added, or was just removed. */
  #count(node: StreamNode, sign: 1 | -1): void {
    this.radixTreeSize += sign * radixNodesFor(this.#nodes, node);
    this.dataBytes += sign * node.dataBytes;
  }
}

function ownNode(node: StreamNode): StreamNode {
  return node.own();
}
