// Signs of life while this process is at work for long: a script, a command on a huge key, a value of 512 MB. None of that can be
// interrupted, and a leader that is silent meanwhile would be replaced by another, which has the same work before it. So a second
// thread (../heartbeat-worker.ts) speaks for the main one as long as that is busy: on each link it sends, again and again, the one
// frame that was prepared for it (busy-messages.ts).
//
// On an encrypted link only the main thread can write, as it has the keys. So beside each of these the second thread opens a link of its
// own (../heartbeat-links.ts), and closes it when the other one ends.
//
// It sleeps while the node rests, takes 3 MB and as much again for links of its own, and nothing of it is there before the first link is open.

import { closeSync } from "node:fs";
import { platform } from "../../platform/platform.ts";
import type { ContextOptions } from "../../tls/secure-context.ts";
import type { Connection } from "../connection.ts";
import type { Credentials, Hello } from "../hello.ts";
import { HeartbeatBoard } from "./heartbeat-board.ts";

/** The board keeps the numbers of links in 32 bits, so they start over here. */
const linkNumberMax = 2 ** 31 - 1;

/** A link that the thread is to keep open. */
export interface WantedLink {
  /** Where the other node is called so, which is what its certificate has to prove. */
  readonly host: string;
  /** The host's IP address. */
  readonly address: string;
  readonly port: number;
  readonly hello: Hello;
  readonly credentials: Credentials | null;
  readonly timeoutMs: number;
}

/** What the thread is told of its links. The board knows each by its number, which is negative. */
export type LinkOrder =
  | { readonly kind: "open"; readonly number: number; readonly link: WantedLink }
  | { readonly kind: "end"; readonly number: number }
  /** How connections are encrypted from now on. */
  | { readonly kind: "encrypt"; readonly encryption: ContextOptions };

export interface HeartbeatThreadMeans {
  /** Begins the thread, which is given the memory of its board. */
  readonly start: (memory: SharedArrayBuffer) => { postMessage(order: LinkOrder): void };
  /** How links to other nodes are encrypted now; null when they are not. */
  readonly encryption?: () => ContextOptions | null;
}

/** The thread as the main one sees it. */
export class HeartbeatThread {
  readonly #board = new HeartbeatBoard();
  readonly #means: HeartbeatThreadMeans;
  /** Null until the first link opens, and on a platform that has no such thread. */
  #thread: { postMessage(order: LinkOrder): void } | null = null;
  #lastLinkNumber = 0;
  /** As the thread knows it. */
  #encryption: ContextOptions | null = null;
  #isResting = false;

  constructor(means: HeartbeatThreadMeans) {
    this.#means = means;
  }

  /** The node has looked at its clocks, and will send a heartbeat every `intervalMs` if it is the leader. */
  turned(intervalMs: number): void {
    this.#board.turned(intervalMs);
  }

  /**
   * The node gets on with work that takes long, and will end: it is spoken for until half a minute after the last such sign. Cheap
   * enough for every step of that work.
   */
  progressed(): void {
    this.#board.progressed();
  }

  /** The thread sleeps while the node rests. */
  setResting(isResting: boolean): void {
    if (isResting === this.#isResting) return;
    this.#isResting = isResting;
    this.#board.setResting(isResting);
  }

  /** What is said on `connection`, on which nothing but whole frames have left; null where that cannot be. */
  speakerOn({ fd }: Connection): Speaker | null {
    if (fd === undefined) return null;
    this.#begin();
    const socket = this.#thread === null ? -1 : platform.duplicate(fd);
    if (socket < 0) return null;
    const place = this.#board.add(socket);
    if (place >= 0) return new SpeakerOnLink(this.#board, place, socket);
    closeSync(socket);
    return null;
  }

  /** Has the thread open a link of its own beside an encrypted one; null where that cannot be. */
  speakerBeside(link: WantedLink): Speaker | null {
    this.#begin();
    this.encryptionChanged();
    if (this.#encryption === null) return null;
    this.#lastLinkNumber = (this.#lastLinkNumber % linkNumberMax) + 1;
    const number = -this.#lastLinkNumber;
    const place = this.#board.add(number);
    if (place < 0) return null;
    this.#order({ kind: "open", number, link });
    return new SpeakerBesideLink(this.#board, place, () => this.#order({ kind: "end", number }));
  }

  /** The links that are open stay; those that come after them, or in their place, are encrypted anew. */
  encryptionChanged(): void {
    const encryption = this.#means.encryption?.() ?? null;
    if (this.#thread === null || encryption === null || encryption === this.#encryption) return;
    this.#encryption = encryption;
    this.#order({ kind: "encrypt", encryption });
  }

  #order(order: LinkOrder): void {
    this.#thread?.postMessage(order);
    this.#board.ordered();
    // It hears of it when it wakes.
    this.setResting(false);
  }

  #begin(): void {
    if (platform.openHeartbeatCalls !== null) this.#thread ??= this.#means.start(this.#board.memory);
  }
}

/** One link's part of it. */
export interface Speaker {
  /** To be called before anything is written. */
  take(): void;
  /** To be called when whole frames only have left. */
  free(): void;
  /** Sets what is said, while it is taken. */
  setFrame(frame: Uint8Array): void;
  /** The link ends. To be called before its connection is closed, which would stay open otherwise. */
  end(): void;
}

/** Both threads write to the same socket, in turns. */
class SpeakerOnLink implements Speaker {
  readonly #board: HeartbeatBoard;
  readonly #link: number;
  /** A descriptor of its own: its number cannot come to mean another file while the thread writes to it. */
  readonly #socket: number;
  #isOpen = true;

  constructor(board: HeartbeatBoard, link: number, socket: number) {
    this.#board = board;
    this.#link = link;
    this.#socket = socket;
  }

  take(): void {
    this.#board.take(this.#link);
  }

  free(): void {
    if (this.#isOpen) this.#board.free(this.#link);
  }

  setFrame(frame: Uint8Array): void {
    this.#board.setFrame(this.#link, frame);
  }

  end(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#board.remove(this.#link);
    closeSync(this.#socket);
  }
}

/** The thread has a socket for itself: whatever is written on the link, it need not wait. */
class SpeakerBesideLink implements Speaker {
  readonly #board: HeartbeatBoard;
  readonly #link: number;
  readonly #ended: () => void;
  #isOpen = true;

  constructor(board: HeartbeatBoard, link: number, ended: () => void) {
    this.#board = board;
    this.#link = link;
    this.#ended = ended;
  }

  take(): void {
    // Nobody else writes there.
  }

  free(): void {
    // It always is.
  }

  setFrame(frame: Uint8Array): void {
    if (!this.#isOpen) return;
    this.#board.take(this.#link);
    this.#board.setFrame(this.#link, frame);
    this.#board.free(this.#link);
  }

  end(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#board.remove(this.#link);
    this.#ended();
  }
}
