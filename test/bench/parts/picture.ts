// A picture of throughput against latency: panels side by side with one logarithmic scale for all, as an SVG without scripts that
// follows the reader's light or dark theme, and is readable on any page for its own background.

export interface Panel {
  readonly title: string;
  /** Of as many as there are colours, in the order of what they mean to the reader. */
  readonly series: readonly Series[];
}

export interface Series {
  readonly name: string;
  readonly points: readonly Point[];
}

export interface Point {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Written beside it on the first series. */
  readonly load: string;
}

interface Box {
  readonly left: number;
  readonly top: number;
  readonly right: number;
  readonly bottom: number;
}

const width = 880;
const height = 420;
const gap = 34;
const frame: Box = { left: 56, top: 98, right: width - 20, bottom: height - 52 };

/** Per theme: background, text, lines of the scale, and the series. */
const light = {
  back: "#ffffff",
  text: "#1f2328",
  faint: "#59636e",
  rule: "#e4e8ec",
  series: ["#0969da", "#d4691c", "#8c959f"],
};
const dark = {
  back: "#0d1117",
  text: "#f0f6fc",
  faint: "#9198a1",
  rule: "#262c36",
  series: ["#58a6ff", "#f0883e", "#7d8590"],
};

export const styleSheet = `<style>${styleOf(light)}@media (prefers-color-scheme:dark){${styleOf(dark)}}</style>`;

/** The SVG. */
export function picture(title: string, panels: readonly Panel[]): string {
  const points = panels.flatMap(({ series }) => series.flatMap((each) => each.points));
  const rates = points.map(({ perSecond }) => perSecond);
  const latencies = points.flatMap(({ p50Ms, p99Ms }) => [p50Ms, p99Ms]);
  const panelWidth = (frame.right - frame.left - gap * (panels.length - 1)) / panels.length;
  const parts = panels.map((panel, at) => {
    const left = frame.left + at * (panelWidth + gap);
    const box = { ...frame, left, right: left + panelWidth };
    // Room for the names of the loads to the left of the first points.
    const x = logScale([Math.min(...rates) / 3, Math.max(...rates) * 1.25], [box.left, box.right]);
    const y = logScale([Math.min(...latencies) / 1.5, Math.max(...latencies) * 1.25], [box.bottom, box.top]);
    return [
      ...axes(panel.title, { box, x, y, isFirst: at === 0 }),
      // The first lies on top.
      ...panel.series.map((each, rank) => curve(each, rank, { x, y })).reverse(),
    ];
  });
  const names = panels[0]?.series.map(({ name }) => name) ?? [];
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img">`,
    `<title>${escaped(title)}</title>`,
    styleSheet,
    `<rect class="back" width="${width}" height="${height}" rx="6"/>`,
    `<text class="title" x="20" y="28">${escaped(title)}</text>`,
    legend(names),
    ...parts.flat(),
    `</svg>\n`,
  ].join("\n");
}

/** A logarithmic scale, and the powers of ten on it. */
export interface Scale {
  (value: number): number;
  readonly ticks: readonly number[];
}

/** Maps `domain` to `range`; both ends of `domain` are above 0. */
export function logScale(
  [from, to]: readonly [number, number],
  [start, end]: readonly [number, number],
): Scale {
  const span = Math.log(to / from);
  const place = (value: number): number => start + (Math.log(value / from) / span) * (end - start);
  const ticks: number[] = [];
  for (let power = Math.ceil(Math.log10(from)); power <= Math.log10(to); power++) ticks.push(10 ** power);
  return Object.assign(place, { ticks });
}

interface Axes {
  readonly box: Box;
  readonly x: Scale;
  readonly y: Scale;
  readonly isFirst: boolean;
}

function axes(title: string, { box, x, y, isFirst }: Axes): string[] {
  const vertical = x.ticks.map((tick) => {
    const at = rounded(x(tick));
    return `<path class="rule" d="M${at} ${box.top}V${box.bottom}"/><text class="tick" x="${at}" y="${box.bottom + 16}" text-anchor="middle">${short(tick)}</text>`;
  });
  const horizontal = y.ticks.map((tick) => {
    const at = rounded(y(tick));
    const label = `<text class="tick" x="${box.left - 8}" y="${at + 4}" text-anchor="end">${Number(tick.toPrecision(1))} ms</text>`;
    return `<path class="rule" d="M${box.left} ${at}H${box.right}"/>${isFirst ? label : ""}`;
  });
  const middle = (box.left + box.right) / 2;
  return [
    ...vertical,
    ...horizontal,
    `<text class="panel" x="${box.left}" y="${box.top - 10}">${escaped(title)}</text>`,
    `<text class="tick" x="${middle}" y="${box.bottom + 36}" text-anchor="middle">requests a second</text>`,
  ];
}

/** A line through the medians; from each of them up to what 99 of 100 requests stay below. */
function curve({ points }: Series, rank: number, { x, y }: { readonly x: Scale; readonly y: Scale }): string {
  const places = points.map((point) => ({
    ...point,
    at: rounded(x(point.perSecond)),
    median: rounded(y(point.p50Ms)),
  }));
  const line = places.map(({ at, median }) => `${at} ${median}`).join("L");
  const marks = places.map(({ at, median, p99Ms, load }) => {
    const label =
      rank === 0
        ? `<text class="load" x="${at - 8}" y="${median - 5}" text-anchor="end">${escaped(load)}</text>`
        : "";
    return `<path class="tail" d="M${at} ${median}V${rounded(y(p99Ms))}"/><circle cx="${at}" cy="${median}" r="3.5"/>${label}`;
  });
  return `<g class="s${rank}"><path class="line" d="M${line}"/>${marks.join("")}</g>`;
}

function legend(names: readonly string[]): string {
  const letterWidth = 6.6;
  let left = 20;
  const entries = names.map((name, rank) => {
    const entry = `<g class="s${rank}"><circle cx="${left + 4}" cy="48" r="4"/></g><text class="name" x="${left + 13}" y="52">${escaped(name)}</text>`;
    left += 36 + name.length * letterWidth;
    return entry;
  });
  return `${entries.join("")}<text class="tick" x="${width - 20}" y="28" text-anchor="end">dots: median latency; thin lines: up to the 99th percentile</text>`;
}

function styleOf({ back, text, faint, rule, series }: typeof light): string {
  const common = `text{font:12px system-ui,-apple-system,"Segoe UI",Helvetica,Arial,sans-serif;fill:${text}}.title{font-size:15px;font-weight:600}.panel{font-size:14px;font-weight:600}`;
  const lines = `.back{fill:${back}}.rule{stroke:${rule}}.tick,.load{fill:${faint}}.load{font-size:11px;stroke:${back};stroke-width:3px;paint-order:stroke}.line{fill:none;stroke-width:2}.tail{stroke-width:1.5;opacity:.55}`;
  return (
    common +
    lines +
    series.map((color, rank) => `.s${rank}{fill:${color};stroke:${color}}`).join("") +
    "g text{stroke:none}"
  );
}

function short(value: number): string {
  return value >= 1e6 ? `${value / 1e6}M` : value >= 1000 ? `${value / 1000}k` : String(value);
}

function rounded(value: number): number {
  return Math.round(value * 10) / 10;
}

export function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
}
