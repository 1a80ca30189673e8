// A connection to a simulated node that bypasses the virtual network, so that its client decides where chunks end.

const nothing = () => undefined;

/** `received` gets the bytes of the replies, which are valid during that call. Returns the function that sends one chunk. */
export function connectDirectly(process, received) {
  const write = (bytes) => {
    received(bytes);
    return bytes.length;
  };
  const addresses = { remoteAddress: "127.0.0.1", remotePort: 1, localAddress: "n1", localPort: 6379 };
  let connection;
  process.run(() => {
    const socket = { ...addresses, write, end: nothing, pause: nothing, resume: nothing };
    ({ connection } = process.server.adopt(socket));
  });
  return (chunk) => process.run(() => connection.received(chunk));
}
