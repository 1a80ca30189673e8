// The answer of a command that is done once something has happened elsewhere: OK, or an error.

import type { ClientPort } from "../engine/ports/client-port.ts";

/** Lets the client wait; the function returned answers it OK, or the error. */
export function outcomeLater(client: ClientPort): (error: string | null) => void {
  const later = client.answerLater();
  return (error) => later.answer((out) => (error === null ? out.ok() : out.error(error)));
}
