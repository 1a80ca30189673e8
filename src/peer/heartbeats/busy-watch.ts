// When the heartbeat thread speaks for the main one: while that computes, at the pace of heartbeats. Not for more than half a minute
// without a sign that it gets on, for who works longer may never end; and not for long while it hangs: whatever holds it up, a disk, a
// pipe or a lock, the others have to elect another leader.
//
// A thread that is ready to run gets no processor for seconds on an overloaded machine: it is at work, though its time stands still. And
// one that sleeps may be waiting for the garbage collector's threads: then their time grows. Who hangs does neither. Measured in a process
// whose main thread hung: 0.1 % of a core at most; amid garbage collections of 1.5 s it is one core and more.

import type { HeartbeatBoard } from "./heartbeat-board.ts";

/** What can be seen of the main thread from another one. */
export interface ClientView {
  /** Whether it runs or is ready to. True too when nobody can tell. */
  isRunning(): boolean;
  /** Processor time that it and those who may work for it have taken so far. */
  workMs(): number;
}

const busyMsMax = 30_000;
/** So many intervals it may hang: two election timeouts, as they are set at first. */
const hangIntervalsMax = 10;
/** Processor time since it was last seen at work that shows it there again: this share of one core, and so much at least. */
const workShareMin = 0.01;
const workMsMin = 5;

export class BusyWatch {
  readonly #board: HeartbeatBoard;
  readonly #view: ClientView;
  #turns: number;
  #turnedMs: number;
  #signs: number;
  /** Of the last turn or sign. */
  #gotOnMs: number;
  /** When it was last seen at work, and the processor time by then. */
  #workedMs: number;
  #workMs: number;
  #saidMs = 0;

  constructor(board: HeartbeatBoard, view: ClientView, nowMs: number) {
    this.#board = board;
    this.#view = view;
    this.#turns = board.turns;
    this.#signs = board.signs;
    this.#turnedMs = nowMs;
    this.#gotOnMs = nowMs;
    this.#workedMs = nowMs;
    this.#workMs = view.workMs();
  }

  /** Whether a heartbeat is to be sent now. To be asked several times an interval. */
  isDue(nowMs: number): boolean {
    const { turns, signs, intervalMs } = this.#board;
    if (turns !== this.#turns) {
      this.#turns = turns;
      this.#turnedMs = nowMs;
      this.#gotOnMs = nowMs;
      this.#workedMs = nowMs;
    }
    if (signs !== this.#signs) {
      this.#signs = signs;
      this.#gotOnMs = nowMs;
      this.#workedMs = nowMs;
    }
    if (nowMs - this.#turnedMs < intervalMs || nowMs - this.#gotOnMs > busyMsMax) return false;
    this.#pollWork(nowMs);
    const isHanging = nowMs - this.#workedMs > hangIntervalsMax * intervalMs;
    if (isHanging || nowMs - this.#saidMs < intervalMs) return false;
    this.#saidMs = nowMs;
    return true;
  }

  #pollWork(nowMs: number): void {
    const workMs = this.#view.workMs();
    const hasWorked = workMs - this.#workMs >= Math.max(workMsMin, workShareMin * (nowMs - this.#workedMs));
    if (!hasWorked && !this.#view.isRunning()) return;
    this.#workMs = workMs;
    this.#workedMs = nowMs;
  }
}
