// A bar chart of ratios, with a row for each load and a line at 1, in the style of picture.ts.

import { escaped, styleSheet } from "./picture.ts";

const width = 880;
const left = 290;
const right = width - 60;
const top = 72;
const barHeight = 11;
const rowGap = 10;

/** Each of `series` has a name, and a ratio for each of `rows`. */
export function ratioPicture(title, rows, series) {
  const rowHeight = series.length * barHeight + rowGap;
  const bottom = top + rows.length * rowHeight;
  const ratioMax = Math.max(1.25, ...series.flatMap(({ ratios }) => ratios));
  const x = (ratio) => Math.round(left + ((right - left) * ratio) / ratioMax);
  const bars = series.flatMap(({ ratios }, rank) =>
    ratios.map((ratio, row) => {
      const y = top + row * rowHeight + rank * barHeight;
      const label = `<text class="tick" x="${x(ratio) + 5}" y="${y + barHeight - 1}">${ratio.toFixed(2)}</text>`;
      return `<rect class="s${rank}" x="${left}" y="${y}" width="${x(ratio) - left}" height="${barHeight - 1}"/>${label}`;
    }),
  );
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${bottom + 24}" width="${width}" height="${bottom + 24}" role="img">`,
    `<title>${escaped(title)}</title>`,
    styleSheet,
    `<rect class="back" width="${width}" height="${bottom + 24}" rx="6"/>`,
    `<text class="title" x="20" y="28">${escaped(title)}</text>`,
    ...series.map(
      ({ name }, rank) =>
        `<rect class="s${rank}" x="${left + 150 * rank}" y="44" width="10" height="10"/><text x="${left + 150 * rank + 16}" y="53">${escaped(name)}</text>`,
    ),
    ...rows.map(
      (name, row) =>
        `<text x="${left - 10}" y="${top + row * rowHeight + 15}" text-anchor="end">${escaped(name)}</text>`,
    ),
    `<line class="s2" x1="${x(1)}" x2="${x(1)}" y1="${top - 6}" y2="${bottom}"/>`,
    `<text class="tick" x="${x(1)}" y="${bottom + 14}" text-anchor="middle">Redis</text>`,
    ...bars,
    "</svg>\n",
  ].join("\n");
}
