// Vectors as embeddings are: in clusters, and within each cluster near a space of few dimensions.

import { SeededRandom } from "../../../src/base/random.ts";

const latentDimensions = 16;

/** Returns a function that gives the next vector. */
export function clusteredVectors(dimensions: number, clusterCount: number, seed = 1): () => Float32Array {
  const random = new SeededRandom(seed);
  const normal = (): number => (random.uint32() + random.uint32() + random.uint32()) / 2 ** 31 - 3;
  const direction = (): Float32Array => Float32Array.from({ length: dimensions }, normal);
  const clusters = Array.from({ length: clusterCount }, () => ({
    centre: direction(),
    axes: Array.from({ length: latentDimensions }, direction),
  }));
  return () => {
    const { centre, axes } = clusters[random.below(clusterCount)]!;
    const vector = centre.map((element) => element + 0.2 * normal());
    for (const axis of axes) {
      const weight = normal() / Math.sqrt(latentDimensions);
      for (let at = 0; at < dimensions; at++) vector[at]! += weight * axis[at]!;
    }
    return vector;
  };
}
