// Asks the operator before a subcommand does what cannot be undone.

/** Whether the answer to `question` is yes. Without a terminal it is no, and the subcommand `name` says so. */
export function isConfirmed(name: string, question: string): boolean {
  if (process.stdin.isTTY) return confirm(question);
  console.error(`vlot ${name}: cannot ask for confirmation without a terminal; use --yes.`);
  return false;
}
