// Pictures of numbers. Each has its figures as text, too.
import { el, fill, svg } from './dom.js';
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

/**
 * Values over time. The legend has the last values, or those under the pointer. A null value or a missing step leaves a gap.
 * @template {{ at: number }} Sample `at` is in milliseconds.
 * @param {{ name: string, colour: string, valueOf: (sample: Sample) => number? }[]} lines
 * @param {Sample[]} samples
 * @param {number} spanMs
 * @param {(value: number) => string} format
 * @param {{ endMs?: number, stepMs?: number, nameOf?: (at: number) => string, base?: number, least?: number }} [axes] Without
 *   `nameOf`, the chart ends now. The scale ends at a round number of `base`, and at `least` or above.
 */
export function timeChart(lines, samples, spanMs, format, axes = {}) {
  const { endMs = samples.at(-1)?.at ?? 0, stepMs = Infinity, nameOf, base = 2, least = 2 } = axes;
  const peak = Math.max(0, ...lines.flatMap(line => samples.map(sample => line.valueOf(sample) ?? 0)));
  const power = base ** Math.floor(Math.log(Math.max(least, peak)) / Math.log(base));
  const top = power * ([1, 2, 4, 6, 8].find(factor => factor * power >= Math.max(least, peak)) ?? base);
  const x = (/** @type {Sample} */ sample) => 100 - 100 * (endMs - sample.at) / spanMs;
  // A line that never leaves zero would only hide the first one.
  const paths = lines.filter((line, at) => at === 0 || samples.some(line.valueOf)).map(({ colour, valueOf }) =>
    svg('g', { class: colour }, runsOf(samples.filter(sample => valueOf(sample) !== null), stepMs).map(run => {
      // The step of no length makes a single value a dot.
      const d = `M${run.map(sample => `${x(sample)} ${100 - 100 * Number(valueOf(sample)) / top}`).join('L')}h0`;
      return [svg('path', { class: 'area', d: `${d}V100H${x(run[0])}z` }), svg('path', { class: run[1] ? '' : 'dot', d })];
    })));
  const cursor = svg('path', { class: 'cursor' });
  const legend = el('ul.row');
  const picture = svg('svg',
    { viewBox: '0 0 100 100', preserveAspectRatio: 'none', role: 'img', 'aria-label': `The highest value is ${format(peak)}.` },
    svg('path', { class: 'rules', d: 'M0 0H100M0 50H100M0 100H100' }), paths, cursor);

  /** @param {Sample} [chosen] */
  function read(chosen) {
    const sample = chosen ?? samples.at(-1);
    cursor.setAttribute('d', chosen ? `M${x(chosen)} 0V100` : '');
    fill(legend, lines.map(({ name, colour, valueOf }) => {
      const value = sample ? valueOf(sample) : null;
      return el('li', {}, el(`i.${colour}`), name, el('strong', {}, value === null ? '–' : format(value)));
    }), chosen && nameOf && el('li.hint', {}, nameOf(chosen.at)));
  }

  /** @param {PointerEvent} event */
  function point(event) {
    const { left, width } = picture.getBoundingClientRect();
    const distance = (/** @type {Sample} */ sample) => Math.abs(x(sample) - 100 * (event.clientX - left) / width);
    read(samples.toSorted((a, b) => distance(a) - distance(b))[0]);
  }

  picture.onpointermove = picture.onpointerdown = point;
  picture.onpointerleave = event => event.pointerType === 'mouse' && read();
  read();
  const ends = nameOf ? [nameOf(endMs - spanMs), nameOf(endMs)] : [`${spanMs / 1000} s ago`, 'now'];
  return el('div.chart', {},
    el('div.scale.hint', { ariaHidden: true }, [top, top / 2, 0].map(value => el('span', {}, format(value)))),
    picture, el('div.span.hint', { ariaHidden: true }, ends.map(end => el('span', {}, end))), legend);
}

/**
 * Splits samples where a step is missing.
 * @type {<Sample extends { at: number }>(samples: Sample[], stepMs: number) => Sample[][]}
 */
function runsOf(samples, stepMs) {
  const starts = samples.flatMap((sample, at) => (at === 0 || sample.at - samples[at - 1].at > stepMs ? [at] : []));
  return starts.map((start, at) => samples.slice(start, starts[at + 1]));
}
