// The apply marker of a virtual machine.

import { noMarker } from "../../../src/storage/notes/apply-marker.ts";

export class VirtualApplyMarker {
  #nodeId = 0;
  #marker = noMarker;

  open({ nodeId }) {
    if (nodeId !== this.#nodeId) this.#marker = noMarker;
    this.#nodeId = nodeId;
    return this.#marker;
  }

  write(marker) {
    this.#marker = marker;
  }
}
