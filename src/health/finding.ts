// Something about a cluster that its operator should know.

/** `down`: writes fail now. `risk`: they will, or may. `hint`: it could be better. */
export type Severity = "down" | "risk" | "hint";

export interface Finding {
  readonly severity: Severity;
  /** One sentence. */
  readonly text: string;
  /** What the operator should do. */
  readonly advice: string;
  /** The command that does it; "" when no single one does. */
  readonly command: string;
}

const severityOrder: readonly Severity[] = ["down", "risk", "hint"];

/** Findings of one severity keep their order. */
export function worstFirst(findings: readonly Finding[]): readonly Finding[] {
  return findings.toSorted((a, b) => severityOrder.indexOf(a.severity) - severityOrder.indexOf(b.severity));
}
