import { BEFORE_S, type Round } from "./round.js";

const AREA = { left: 50, right: 700, top: 50, bottom: 250 };
const COLORS = { Quorate: "#0969da", Patroni: "#bc4c00" };

/** Draws the throughput around the fault, with one line per round. */
export function plot(rounds: readonly Round[], title: string): string {
  const { left, right, top, bottom } = AREA;
  const seconds = Math.max(...rounds.map(({ rates }) => rates.length));
  const highest = Math.max(...rounds.flatMap(({ rates }) => rates));
  const x = (second: number) => Math.round(left + ((right - left) * second) / seconds);
  const y = (rate: number) => Math.round(bottom - ((bottom - top) * rate) / highest);
  const steps = (max: number, step: number) => Array.from({ length: Math.floor(max / step) + 1 }, (_, i) => i * step);
  const text = (atX: number, atY: number, anchor: string, label: string | number, color = "#24292f") =>
    `<text x="${atX}" y="${atY}" text-anchor="${anchor}" fill="${color}">${label}</text>`;
  return [
    '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 720 300" font-family="sans-serif" font-size="13">',
    `<title>${title}</title><rect width="720" height="300" fill="#fff"/>`,
    text(left, 25, "start", title),
    ...Object.entries(COLORS).map(([name, color], i) => text(right - 70 + 70 * i, 25, "end", name, color)),
    ...steps(highest, 100).map(
      (rate) => `<path d="M${left} ${y(rate)}H${right}" stroke="#d0d7de"/>${text(left - 8, y(rate) + 4, "end", rate)}`,
    ),
    ...steps(seconds, 5).map((second) => text(x(second), bottom + 18, "middle", second - BEFORE_S)),
    text((left + right) / 2, bottom + 40, "middle", "seconds since the fault"),
    ...rounds.map(({ system, rates }) => {
      const points = rates.map((rate, second) => `${x(second + 0.5)},${y(rate)}`).join(" ");
      return `<polyline points="${points}" fill="none" stroke="${COLORS[system]}" stroke-width="1.5"/>`;
    }),
    "</svg>\n",
  ].join("\n");
}
