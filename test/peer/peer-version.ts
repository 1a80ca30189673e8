// The version that a test announces when it acts as a peer.

import { featureLevel } from "../../src/base/version.ts";
import { peerVersionOf } from "../../src/peer/hello.ts";
/** The newest version that this build speaks. */
export const peerVersion = peerVersionOf(featureLevel);
