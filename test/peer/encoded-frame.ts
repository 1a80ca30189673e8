// Describes the frames that a test or the simulator has captured.

import { describeFrame } from "../../src/peer/frame-description.ts";
import { FrameParser } from "../../src/peer/frame.ts";
const encodedBytesMax = 2 ** 31;

/** Describes a frame from its bytes as they travel. */
export function describeEncodedFrame(bytes: Uint8Array): string {
  const parser = new FrameParser(encodedBytesMax);
  parser.push(bytes);
  const frame = parser.next();
  if (frame === null) return `invalid frame: ${parser.error}`;
  return describeFrame({ type: frame.type, fields: frame.fields, body: [frame.body] });
}
