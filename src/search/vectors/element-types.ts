// The types that the elements of vectors can have. Blobs and stored vectors are little-endian.

export const elementTypeNames = ["FLOAT32", "FLOAT64", "FLOAT16", "BFLOAT16", "INT8", "UINT8"] as const;
export type ElementType = (typeof elementTypeNames)[number];

/** Its elements are finite values of the space's type, and there are as many as the space has dimensions. */
export type Vector = Float32Array | Float64Array;

export interface Elements {
  readonly bytes: number;
  readonly get: (view: DataView, offset: number) => number;
  /** `value` is one of the type. */
  readonly set: (view: DataView, offset: number, value: number) => void;
  /** The value of the type that a number in JSON stands for; not finite if there is none. */
  readonly nearest: (value: number) => number;
}

const converter = new DataView(new ArrayBuffer(4));

export const elementTypes: Readonly<Record<ElementType, Elements>> = {
  FLOAT32: {
    bytes: 4,
    get: (view, offset) => view.getFloat32(offset, true),
    set: (view, offset, value) => view.setFloat32(offset, value, true),
    nearest: Math.fround,
  },
  FLOAT64: {
    bytes: 8,
    get: (view, offset) => view.getFloat64(offset, true),
    set: (view, offset, value) => view.setFloat64(offset, value, true),
    nearest: (value) => value,
  },
  FLOAT16: {
    bytes: 2,
    get: (view, offset) => view.getFloat16(offset, true),
    set: (view, offset, value) => view.setFloat16(offset, value, true),
    nearest: (value) => Math.f16round(Math.fround(value)),
  },
  BFLOAT16: {
    bytes: 2,
    get: (view, offset) => fromBrainBits(view.getUint16(offset, true)),
    set: (view, offset, value) => view.setUint16(offset, brainBitsOf(value), true),
    nearest: (value) => (Number.isNaN(value) ? value : fromBrainBits(brainBitsOf(value))),
  },
  INT8: {
    bytes: 1,
    get: (view, offset) => view.getInt8(offset),
    set: (view, offset, value) => view.setInt8(offset, value),
    nearest: (value) => ((value << 24) >> 24 === value ? value : NaN),
  },
  UINT8: {
    bytes: 1,
    get: (view, offset) => view.getUint8(offset),
    set: (view, offset, value) => view.setUint8(offset, value),
    nearest: (value) => ((value & 0xff) === value ? value : NaN),
  },
};

/** A BFLOAT16 is the upper half of a FLOAT32. Ties round to the even value. */
function brainBitsOf(value: number): number {
  converter.setFloat32(0, value);
  const bits = converter.getUint32(0);
  return (bits + 0x7fff + ((bits >>> 16) & 1)) >>> 16;
}

function fromBrainBits(bits: number): number {
  converter.setInt32(0, bits << 16);
  return converter.getFloat32(0);
}
