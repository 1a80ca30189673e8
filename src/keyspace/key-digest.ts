// The digest by which the two sides of a slot migration compare their keys.

const sumMax = 2 ** 48;

/** Tells whether two sides have the same versions of the same keys, in whatever order. */
export class KeyDigest {
  count: number;
  sum: number;

  constructor(count = 0, sum = 0) {
    this.count = count;
    this.sum = sum;
  }

  /** That of the keys of all `digests`. */
  static sumOf(digests: readonly KeyDigest[]): KeyDigest {
    return digests.reduce(
      (all, { count, sum }) => new KeyDigest(all.count + count, (all.sum + sum) % sumMax),
    );
  }

  add(dbIndex: number, key: string, version: number): void {
    this.count++;
    this.sum = (this.sum + hashOf(dbIndex, key, version)) % sumMax;
  }

  remove(dbIndex: number, key: string, version: number): void {
    this.count--;
    this.sum = (this.sum + sumMax - hashOf(dbIndex, key, version)) % sumMax;
  }

  get text(): string {
    return `${this.count} ${this.sum}`;
  }
}

function hashOf(dbIndex: number, key: string, version: number): number {
  return Bun.hash.xxHash32(`${dbIndex} ${version} ${key}`);
}
