// A command in RESP, as a client sends it: for our own client side (joining, `vlot status`, tests).

/** Such an argument is copied once: it is not joined with the text around it first. */
const largeBytesMin = 1024;

/** The bytes of one command; `args` are byte strings, at least one. O(bytes). */
export function encodeRequest(args: readonly string[]): Buffer {
  return encodeRequests([args]);
}

/** The bytes of a pipeline, in one buffer. */
export function encodeRequests(commands: readonly (readonly string[])[]): Buffer {
  const pieces: string[] = [];
  let text = "";
  for (const args of commands) {
    text += `*${args.length}\r\n`;
    for (const arg of args) {
      const isLarge = arg.length >= largeBytesMin;
      if (isLarge) pieces.push(`${text}$${arg.length}\r\n`, arg);
      text = isLarge ? "\r\n" : `${text}$${arg.length}\r\n${arg}\r\n`;
    }
  }
  pieces.push(text);
  const bytes = Buffer.allocUnsafeSlow(pieces.reduce((sum, piece) => sum + piece.length, 0));
  let offset = 0;
  for (const piece of pieces) offset += piece === "" ? 0 : bytes.latin1Write(piece, offset, piece.length);
  return bytes;
}
