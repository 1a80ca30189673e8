// The order of a rolling restart, for `vlot restart` and the chart's updater. A group of members is restarted only while all others are
// ready. A single group that is not ready goes first, because stopping it stops no other and the restart may be what repairs it.

export type Turn<Member> =
  | { readonly kind: "done" }
  | { readonly kind: "wait"; readonly unready: readonly Member[] }
  | { readonly kind: "restart"; readonly group: readonly Member[] };

/** `pending` has the groups that are still to be restarted, in the preferred order. `unready` may also have members that are done. */
export function nextTurn<Member>(
  pending: readonly (readonly Member[])[],
  unready: readonly Member[],
): Turn<Member> {
  const group = pending.find((members) => unready.every((member) => members.includes(member)));
  if (group !== undefined) return { kind: "restart", group };
  return unready.length === 0 ? { kind: "done" } : { kind: "wait", unready };
}
