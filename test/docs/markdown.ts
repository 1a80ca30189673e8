// The parts of which the generated tables are made.

/** A table that ends with a line break. */
export function tableOf(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [header, header.map(() => "---"), ...rows];
  return lines
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |\n`)
    .join("");
}

/** The source comment that gives the manual a sentence about the declaration below it. */
export const manualComment = /^\s*\/\/ Manual: (.+)$/;
