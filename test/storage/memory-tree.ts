// What a disk in memory consists of: files and directories, each with its live and its durable image and the changes between the
// two (memory-disk.ts).

import { DiskError } from "../../src/storage/disk/disk.ts";

export const sectorBytes = 512;

export interface PendingWrite {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

export class FileNode {
  live = new Uint8Array(0);
  durable = new Uint8Array(0);
  pending: PendingWrite[] = [];
  /** The codes of the syncs that failed, oldest first. */
  readonly failures: string[] = [];
  /** Handles that have mapped it and are open. */
  mappings = 0;
  locked = false;
  /** Space that it takes without contents (`Disk.allocate`). */
  allocatedBytes = 0;
  /** Space that it has given back since it was removed. */
  dwindledBytes = 0;

  get usedBytes(): number {
    return Math.max(0, this.live.length + this.allocatedBytes - this.dwindledBytes);
  }

  copy(): FileNode {
    const copy = new FileNode();
    copy.live = this.live.slice();
    copy.durable = this.durable.slice();
    copy.pending = [...this.pending];
    copy.allocatedBytes = this.allocatedBytes;
    copy.failures.push(...this.failures);
    return copy;
  }
}

export type TreeNode = FileNode | DirectoryNode;
/** What stands under some names of a directory from then on: null for nothing. */
type Change = readonly (readonly [name: string, node: TreeNode | null])[];

export class DirectoryNode {
  live = new Map<string, TreeNode>();
  durable = new Map<string, TreeNode>();
  pending: Change[] = [];

  change(...change: Change): void {
    carryOut(change, this.live);
    this.pending.push(change);
  }

  /** Those of `changes` that were not durable yet are so now; they are the first that were made. */
  settle(changes: readonly Change[] = this.pending): void {
    for (const change of this.pending) if (changes.includes(change)) carryOut(change, this.durable);
    this.pending = this.pending.filter((change) => !changes.includes(change));
  }

  /** `known` holds what has been copied already: the same file stands in both images. */
  copy(known: Map<TreeNode, TreeNode>): DirectoryNode {
    const copyOf = (node: TreeNode): TreeNode => {
      const copy = known.get(node) ?? (node instanceof FileNode ? node.copy() : node.copy(known));
      known.set(node, copy);
      return copy;
    };
    const copy = new DirectoryNode();
    for (const [name, node] of this.live) copy.live.set(name, copyOf(node));
    for (const [name, node] of this.durable) copy.durable.set(name, copyOf(node));
    copy.pending = this.pending.map((change) =>
      change.map(([name, node]) => [name, node === null ? null : copyOf(node)] as const),
    );
    return copy;
  }
}

/** Makes `change` in one of the images. */
function carryOut(change: Change, names: Map<string, TreeNode>): void {
  for (const [name, node] of change) {
    if (node === null) names.delete(name);
    else names.set(name, node);
  }
}

/** How many of `length` bytes, or of one change of a directory, a power cut leaves: those from the beginning. */
type Kept = (length: number) => number;

export function settleTree(directory: DirectoryNode, kept: Kept): void {
  for (const change of directory.pending) if (kept(1) > 0) carryOut(change, directory.durable);
  directory.pending = [];
  directory.live = new Map(directory.durable);
  for (const node of directory.live.values()) {
    if (node instanceof DirectoryNode) settleTree(node, kept);
    else settleFile(node, kept);
  }
}

export function eachFile(directory: DirectoryNode, visit: (file: FileNode) => void): void {
  for (const node of directory.live.values()) {
    if (node instanceof DirectoryNode) eachFile(node, visit);
    else visit(node);
  }
}

export function find(root: DirectoryNode, path: string): TreeNode | null {
  let node: TreeNode = root;
  for (const name of partsOf(path)) {
    if (node instanceof FileNode) throw new DiskError("find", path, "ENOTDIR");
    const next = node.live.get(name);
    if (next === undefined) return null;
    node = next;
  }
  return node;
}

export function findDurable(root: DirectoryNode, path: string): TreeNode | null {
  let node: TreeNode = root;
  for (const name of partsOf(path)) {
    const next: TreeNode | undefined = node instanceof DirectoryNode ? node.durable.get(name) : undefined;
    if (next === undefined) return null;
    node = next;
  }
  return node;
}

function settleFile(file: FileNode, kept: Kept): void {
  for (const { offset, bytes } of file.pending) {
    for (let at = 0; at < bytes.length;) {
      const end = Math.min(bytes.length, at + sectorBytes - ((offset + at) % sectorBytes));
      const count = kept(end - at);
      if (count > 0) store(file, bytes.subarray(at, at + count), offset + at);
      at = end;
    }
  }
  file.pending = [];
  file.live = file.durable.slice();
}

export function store(file: FileNode, bytes: Uint8Array, offset: number): void {
  const isImplied = onlyExtends(file.durable, bytes, offset);
  if (offset + bytes.length > file.durable.length)
    file.durable = extended(file.durable, offset + bytes.length);
  if (!isImplied) file.durable.set(bytes, offset);
}

/** By length. Files are preallocated in few sizes, and most of that space is never used, so it is worth not copying zeros into it. */
const knownZeros = new Map<number, Uint8Array>();
const knownZerosMax = 64;

/** So many zeros, shared by all callers; not to be changed. */
export function zeros(length: number): Uint8Array {
  let bytes = knownZeros.get(length);
  if (bytes === undefined) {
    if (knownZeros.size === knownZerosMax) knownZeros.clear();
    knownZeros.set(length, (bytes = new Uint8Array(length)));
  }
  return bytes;
}

/** Whether writing `bytes` at `offset` only extends `image` with `zeros`. */
export function onlyExtends(image: Uint8Array, bytes: Uint8Array, offset: number): boolean {
  return offset >= image.length && bytes === knownZeros.get(bytes.length);
}

/** The image with zeros behind it, up to `length`. Files grow by small pieces: room is made for as much again, rather than a copy for each. */
export function extended(image: Uint8Array<ArrayBuffer>, length: number): Uint8Array<ArrayBuffer> {
  const { buffer } = image;
  if (length <= buffer.byteLength) return new Uint8Array(buffer, 0, length);
  const roomy = new Uint8Array(Math.max(length, 2 * image.length));
  roomy.set(image);
  return roomy.subarray(0, length);
}

/** Of all paths that were used: tests ask for few of them, and often. */
const knownParts = new Map<string, readonly string[]>();

export function partsOf(path: string): readonly string[] {
  let parts = knownParts.get(path);
  if (parts === undefined) {
    parts = path.split("/").filter((part) => part !== "");
    knownParts.set(path, parts);
  }
  return parts;
}
