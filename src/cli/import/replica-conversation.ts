// What a replica and its master say to each other until the master's data has arrived, and its commands follow if they are wanted. No
// socket in here.
//
//   we                        a Redis from 5 on
//   AUTH …, PING              +OK, +PONG
//   REPLCONF …                +OK, or an error from one that does not know what we offer, which is no matter
//   PSYNC ? -1                empty lines while it prepares its data, then +FULLRESYNC and
//                               $length    and the RDB file, when it was on disk, or
//                               $EOF:mark  the RDB file, and the mark once more, when it is made on the way
//   SYNC, if PSYNC is refused the same without +FULLRESYNC
//   PSYNC id offset           +CONTINUE, with the commands from there on, when it still has them

import type { Credentials } from "../../peer/hello.ts";
import { encodeRequest } from "../../resp/request-encoder.ts";
import { noReplication, passingRefusal, refusal, strangeAnswer } from "./import-errors.ts";
import { MarkedPayload, type Payload, SizedPayload } from "./replica-payload.ts";

/** How far a server's commands were received: the bytes before `offset` of the history `id`. */
export interface StreamPlace {
  readonly id: string;
  readonly offset: number;
}

/** A consumer that also wants the commands which the server sends to its replicas. */
export interface CommandReader {
  /** Where to continue; null for a full sync. */
  readonly from: StreamPlace | null;
  /**
   * The server's answer: the commands continue after `place`. With `isWhole`, an RDB file with the data up to there comes first.
   * After SYNC `place` is null, because only the file has the position.
   */
  begin(place: StreamPlace | null, isWhole: boolean): void;
  /** The commands follow now, or as soon as the server gets an acknowledgement. */
  ready(): void;
  /** The next bytes of the commands, valid during the call. */
  take(chunk: Uint8Array): void;
}

export interface ConversationUser {
  send(bytes: Uint8Array): void;
  /** The next bytes of the RDB file, valid during the call. */
  receive(chunk: Uint8Array): void;
}

const lineBytesMax = 64 * 1024;

/** The replica's side of one connection. */
export class ReplicaConversation {
  readonly #user: ConversationUser;
  readonly #commands: (readonly string[])[];
  /** The name of the command that was sent last. */
  #asked = "";
  #line = "";
  #payload: Payload | null = null;
  readonly #reader: CommandReader | null;
  #hasCommands = false;
  #takesAcks = false;

  constructor(login: Credentials | null, user: ConversationUser, reader: CommandReader | null = null) {
    this.#user = user;
    this.#reader = reader;
    const from = reader?.from ?? null;
    this.#commands = [
      ...(login === null ? [] : [authCommand(login)]),
      ["PING"],
      // This replica listens on no port, and accepts an RDB file that is streamed without a known length.
      ["REPLCONF", "listening-port", "0"],
      ["REPLCONF", "capa", "eof", "capa", "psync2"],
      ...(reader === null ? [["REPLCONF", "rdb-only", "1"]] : []),
      // With this, Valkey writes its own RDB format. Without it, that of Redis 7.2, which has no TTLs of hash fields.
      ["REPLCONF", "version", "9.1.0"],
      from === null ? ["PSYNC", "?", "-1"] : ["PSYNC", from.id, String(from.offset + 1)],
    ];
  }

  /** Whether the whole RDB file was received. */
  get isComplete(): boolean {
    return this.#payload?.isComplete ?? false;
  }

  /** Size of the RDB file in bytes; null while it is not known. */
  get totalBytes(): number | null {
    return this.#payload?.totalBytes ?? null;
  }

  /** Tells the server that all before `offset` has arrived. */
  acknowledge(offset: number): void {
    // Redis drops a replica whose command it has to refuse. An empty line shows that the replica is alive, too.
    this.#user.send(this.#takesAcks ? encodeRequest(["REPLCONF", "ACK", String(offset)]) : Buffer.from("\n"));
  }

  /** To be called once, when the connection is there. */
  start(): void {
    this.#sendNext();
  }

  /** Takes what the server has sent; throws RedisSourceError when it refuses, or is no Redis. */
  take(chunk: Uint8Array): void {
    let rest = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    while (this.#payload === null && !this.#hasCommands) {
      const end = rest.indexOf("\n");
      this.#line += rest.latin1Slice(0, end < 0 ? rest.length : end);
      if (this.#line.length > lineBytesMax) throw strangeAnswer(this.#asked, this.#line);
      if (end < 0) return;
      const line = this.#line.replace(/\r$/, "");
      this.#line = "";
      rest = rest.subarray(end + 1);
      if (line !== "") this.#takeLine(line);
    }
    if (!this.#hasCommands && this.#payload !== null) {
      rest = this.#payload.take(rest);
      this.#hasCommands = this.#payload.isComplete;
      if (this.#hasCommands) this.#reader?.ready();
    }
    if (this.#hasCommands && rest.length > 0) this.#reader?.take(rest);
  }

  #takeLine(line: string): void {
    const asked = this.#asked;
    const isSync = asked === "PSYNC" || asked === "SYNC";
    if (line.startsWith("-")) {
      this.#takeError(line.slice(1));
    } else if (isSync && this.#reader !== null && this.#takePlace(line, this.#reader)) {
      return;
    } else if (isSync && line.startsWith("$")) {
      this.#payload = this.#payloadOf(line);
      if (asked === "SYNC") this.#reader?.begin(null, true);
    } else if (isSync ? !line.startsWith("+FULLRESYNC") : !line.startsWith("+")) {
      throw strangeAnswer(asked, line);
    } else if (!isSync) {
      if (asked === "REPLCONF") this.#takesAcks = true;
      this.#sendNext();
    } else if (this.#reader !== null) {
      throw strangeAnswer(asked, line);
    }
  }

  #takeError(text: string): void {
    const asked = this.#asked;
    const isForbidden = !passingRefusal.test(text) && !text.startsWith("NOAUTH");
    const isOptional = asked === "REPLCONF" || (asked === "PING" && text.startsWith("NOPERM"));
    if (asked === "SYNC" && isForbidden) throw noReplication(text);
    if (asked === "PSYNC" && isForbidden) this.#commands.push(["SYNC"]);
    else if (!isOptional) throw refusal(asked, text);
    this.#sendNext();
  }

  /** False for a line that does not tell where the commands begin. */
  #takePlace(line: string, reader: CommandReader): boolean {
    const [, id, offset] = /^\+FULLRESYNC ([0-9a-f]{40}) (\d{1,16})$/.exec(line) ?? [];
    if (id !== undefined && Number.isSafeInteger(Number(offset))) {
      reader.begin({ id, offset: Number(offset) }, true);
      return true;
    }
    const continued = /^\+CONTINUE(?: ([0-9a-f]{40}))?$/.exec(line);
    if (continued === null || reader.from === null) return false;
    reader.begin({ id: continued[1] ?? reader.from.id, offset: reader.from.offset }, false);
    this.#hasCommands = true;
    reader.ready();
    return true;
  }

  #payloadOf(line: string): Payload {
    const receive = (chunk: Uint8Array): void => this.#user.receive(chunk);
    const mark = /^\$EOF:(.{40})$/.exec(line)?.[1];
    if (mark !== undefined) return new MarkedPayload(Buffer.from(mark, "latin1"), receive);
    const length = /^\$(\d{1,15})$/.exec(line)?.[1];
    if (length === undefined) throw strangeAnswer(this.#asked, line);
    return new SizedPayload(Number(length), receive);
  }

  #sendNext(): void {
    const command = this.#commands.shift();
    if (command === undefined) return;
    this.#asked = command[0] ?? "";
    this.#user.send(encodeRequest(command));
  }
}

/** Redis 5 has passwords but no users. */
export function authCommand({ user, password }: Credentials): readonly string[] {
  return user === "default" ? ["AUTH", password] : ["AUTH", user, password];
}
