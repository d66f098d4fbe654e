// The main figures of the last 30 days, and when the store will be full.
import { admin } from '../api/client.js';
import { timeChart } from '../ui/charts.js';
import { button } from '../ui/controls.js';
import { el, go, href } from '../ui/dom.js';
import { count, number, size, span, time } from '../ui/format.js';
import { badge, card, empty, guarded, heading, live, table } from '../ui/layout.js';
import { notice } from '../ui/messages.js';
import { toneOf } from './problems.js';

/**
 * @typedef {{ state: string, message: string, fullAt: string?, fullAtRecentRate: string? }} Forecast
 * @typedef {{ since: string, until: string, stepSeconds: number, points: Record<string, any>[], forecast: Forecast }} History
 * @typedef {{ problem: import('./problems.js').Problem, ended: string? }} PastProblem
 * @typedef {[name: string, colour: number, field: string]} Line
 * @typedef {{ title: string, format: (value: number) => string, lines: Line[], base?: number, least?: number }} Graph
 */

const REFRESH_MS = 60_000;
const PROBLEMS_SHOWN = 100;
const HOUR_MS = 3_600_000;
const KEPT_MS = 720 * HOUR_MS;
const SOON_MS = 14 * 24 * HOUR_MS;

/** @type {Record<string, [label: string, hours: number]>} */
const RANGES = {
  '1h': ['1 hour', 1], '6h': ['6 hours', 6], '24h': ['24 hours', 24], '7d': ['7 days', 168], '30d': ['30 days', 720],
};

const fine = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 }).format;

/** @type {(ms: number) => string} */
const latency = ms => (ms < 1000 ? `${fine(ms)} ms` : `${fine(ms / 1000)} s`);

/** @type {Graph[]} */
const GRAPHS = [
  { title: 'Space for objects', format: size, lines: [['Stored', 0, 'storedBytes'], ['Still usable', 1, 'usableBytes']] },
  { title: 'Disks, with parity', format: size, lines: [['Used', 0, 'usedBytes'], ['Size', 5, 'totalBytes']] },
  { title: 'Objects', format: number, base: 10, lines: [['Versions', 0, 'objects']] },
  {
    title: 'Requests per second', format: fine, base: 10, least: 0.01,
    lines: [['All', 0, 'requestsPerSecond'], ['Refused (4xx)', 2, 'refusedPerSecond']],
  },
  { title: 'Server errors per second', format: fine, base: 10, least: 0.001, lines: [['Failed (5xx)', 3, 'failedPerSecond']] },
  {
    title: 'Latency', format: latency, base: 10,
    lines: [['Median', 0, 'latencyMedianMs'], ['99th percentile', 4, 'latencyP99Ms']],
  },
  {
    title: 'Bytes per second', format: size,
    lines: [['Received', 0, 'receivedBytesPerSecond'], ['Sent', 1, 'sentBytesPerSecond']],
  },
  { title: 'Offline', format: number, lines: [['Nodes', 3, 'nodesOffline'], ['Disks', 2, 'disksOffline']] },
  { title: 'Heal backlog', format: number, base: 10, lines: [['Objects', 2, 'healBacklog']] },
  { title: 'Replication lag', format: span, base: 10, lines: [['Oldest change', 1, 'replicationLagSeconds']] },
];

/**
 * @param {{ signal: AbortSignal }} page
 * @param {string} [name] One of RANGES.
 * @param {string} [end] Where the range ends. Without it, the range moves with the time.
 */
export async function historyView(page, name = '24h', end = '') {
  const rangeMs = RANGES[name]?.[1] * HOUR_MS;
  if (!rangeMs || (end && Number.isNaN(Date.parse(end)))) throw new Error('The address of this page has no valid time range.');
  const endMs = () => (end ? Date.parse(end) : Date.now());
  const { pause, content } = await live(page, REFRESH_MS, async () => {
    const range = { since: new Date(endMs() - rangeMs).toISOString(), until: end ? new Date(end).toISOString() : undefined };
    /** @type {[History, unknown]} */
    const [history, problems] = await Promise.all([
      admin('history', range, page.signal),
      guarded(null, async () => pastProblems(await admin('problem/history', { since: range.since }, page.signal), end)),
    ]);
    return [forecastNotice(history.forecast), graphs(history), problems];
  });

  /** @param {number} byMs */
  const move = byMs => (endMs() + byMs >= Date.now() - REFRESH_MS
    ? go('history', name)
    : go('history', name, new Date(endMs() + byMs).toISOString()));
  const hasEarlier = endMs() - rangeMs > Date.now() - KEPT_MS;
  return [
    heading('History', {
      about: 'The whole cluster over the last 30 days. Point at a graph to read its values.',
      actions: [hasEarlier && button('Earlier', () => move(-rangeMs)), end ? button('Later', () => move(rangeMs)) : pause],
    }),
    el('nav.tabs', { ariaLabel: 'Time range' }, Object.entries(RANGES).map(([range, [label]]) =>
      el('a', { href: href('history', range, ...end ? [end] : []), ariaCurrent: range === name ? 'page' : null }, label))),
    content,
  ];
}

/** @param {Forecast} forecast */
function forecastNotice({ state, message, fullAt, fullAtRecentRate }) {
  const isSoon = Date.parse(fullAtRecentRate ?? fullAt ?? '') - Date.now() < SOON_MS;
  const tone = state === 'full' ? 'bad' : isSoon ? 'warn' : 'plain';
  return notice(tone, tone === 'plain' ? 'clock' : 'bad', el('p', {}, el('strong', {}, 'Forecast'), '. ', message));
}

/** @param {History} history */
function graphs({ since, until, stepSeconds, points }) {
  if (points.length === 0) return el('div.card', {}, empty('clock', 'Nothing was recorded in this range'));
  const [startMs, endMs] = [Date.parse(since), Date.parse(until)];
  const samples = points.map(point => ({ ...point, at: Math.max(startMs, Date.parse(point.time)) }));
  const axis = { endMs, stepMs: 1000 * stepSeconds, nameOf: time };
  return [
    el('div.halves', {}, GRAPHS.map(({ title, format, lines, base, least }) => {
      if (!lines.some(([, , field]) => points.some(point => point[field] !== null))) return null;
      const drawn = lines.map(([name, colour, field]) => ({
        name, colour: `series${colour}`, valueOf: (/** @type {Record<string, any>} */ sample) => sample[field],
      }));
      return card(title, null, timeChart(drawn, samples, endMs - startMs, format, { ...axis, base, least }));
    })),
    el('p.hint', {}, `Each point covers ${span(stepSeconds)}. A gap means that nothing is known about that time.`,
      points.some(point => point.partial) && ' Some requests are missing, because a node was offline or restarted.'),
  ];
}

/**
 * @param {{ problems: PastProblem[] }} past Those that lasted into the range or beyond it.
 * @param {string} end Empty for now.
 */
function pastProblems({ problems }, end) {
  const startOf = (/** @type {PastProblem} */ { problem }) => Date.parse(problem.since ?? '');
  const found = problems.filter(one => !end || startOf(one) <= Date.parse(end));
  /** @type {[string, (one: PastProblem) => unknown, string?][]} */
  const columns = [
    ['Problem', ({ problem: { severity, subject, message } }) => [
      el('div.row', {}, badge(severity, toneOf(severity)), el('strong', {}, subject)), el('p.hint', {}, message),
    ], 'subject'],
    ['Code', ({ problem }) => el('code', {}, problem.code), 'extra'],
    ['Began', one => el('a', { href: hrefAround(startOf(one)) }, time(startOf(one)))],
    ['Lasted', one => (one.ended ? span(Math.max(0, Date.parse(one.ended) - startOf(one)) / 1000) : 'still open')],
  ];
  const more = found.length > PROBLEMS_SHOWN
    && el('span.hint', {}, `The newest ${PROBLEMS_SHOWN} of ${count(found.length, 'problem')}`);
  return card('Problems in this range', more,
    table('Problems in this range', columns, found.slice(0, PROBLEMS_SHOWN), empty('good', 'No problems')));
}

/** @type {(ms: number) => string} */
const hrefAround = ms => (ms + 3 * HOUR_MS > Date.now()
  ? href('history', '6h')
  : href('history', '6h', new Date(ms + 3 * HOUR_MS).toISOString()));
