// Pictures of numbers. Each has its figures as text, too.
import { el, svg } from './dom.js';
import { sum } from './format.js';

/** A bar that fills up. Where `warns` is set, it changes colour as a disk changes its state. */
export function meter(label, value, max, warns = true) {
  const percent = Math.min(100, 100 * value / (max || 1));
  const tone = !warns ? '' : percent >= 95 ? 'full' : percent >= 85 ? 'high' : '';
  return el(`div.meter.${tone}`, { role: 'meter', ariaLabel: label, ariaValueNow: Math.round(percent) }, el('div', { style: { width: `${percent}%` } }));
}

/** Shares of a whole. A slice is { name, value, colour }. */
export function ring(slices, format) {
  const total = sum(slices, slice => slice.value);
  let from = 0;
  const arcs = slices.map(({ value, colour }) => {
    const share = 100 * value / total;
    from += share;
    return svg('circle', {
      class: colour, r: 42, pathLength: 100, 'stroke-dasharray': `${Math.max(share - 0.5, 0)} 100`, 'stroke-dashoffset': share - from,
    });
  });
  return el('div.ring', {},
    svg('svg', { viewBox: '-50 -50 100 100', 'aria-hidden': true }, arcs, svg('text', { y: 4 }, format(total))),
    el('ul', {}, slices.map(({ name, value, colour }) => el('li', {},
      el(`i.${colour}`), el('span.grow.cut', {}, name), el('strong', {}, format(value)), el('span.soft', {}, `${Math.round(100 * value / total)} %`)))));
}

/** Values over time. A line is { name, colour, valueOf }; a sample has `at`, in milliseconds. */
export function timeChart(lines, samples, spanMs, format) {
  const peak = Math.max(0, ...lines.flatMap(line => samples.map(line.valueOf)));
  const top = 2 ** Math.ceil(Math.log2(Math.max(2, peak)));
  const last = samples.at(-1);
  const x = sample => 100 - 100 * (last.at - sample.at) / spanMs;
  // A line that never leaves zero would only hide the first one.
  const paths = samples.length > 1 && lines.filter((line, at) => at === 0 || samples.some(line.valueOf)).map(({ colour, valueOf }) => {
    const d = 'M' + samples.map(sample => `${x(sample)} ${100 - 100 * valueOf(sample) / top}`).join('L');
    return svg('g', { class: colour }, svg('path', { class: 'area', d: `${d}V100H${x(samples[0])}z` }), svg('path', { d }));
  });
  return el('div.chart', {},
    el('div.scale.hint', { ariaHidden: true }, [top, top / 2, 0].map(value => el('span', {}, format(value)))),
    svg('svg', { viewBox: '0 0 100 100', preserveAspectRatio: 'none', role: 'img', 'aria-label': `The highest value is ${format(peak)}.` },
      svg('path', { class: 'rules', d: 'M0 0H100M0 50H100M0 100H100' }), paths),
    el('div.span.hint', { ariaHidden: true }, el('span', {}, `${spanMs / 1000} s ago`), el('span', {}, 'now')),
    el('ul.row', {}, lines.map(({ name, colour, valueOf }) => el('li', {}, el(`i.${colour}`), name, el('strong', {}, last ? format(valueOf(last)) : '–')))));
}
