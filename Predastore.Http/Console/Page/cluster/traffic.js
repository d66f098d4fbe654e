// Requests and errors of all nodes, as they happen.
import { admin } from '../api/client.js';
import { timeChart } from '../ui/charts.js';
import { el } from '../ui/dom.js';
import { clock, number, size, time } from '../ui/format.js';
import { badge, card, empty, heading, live, table } from '../ui/layout.js';
import { notice } from '../ui/messages.js';

const REFRESH_MS = 1000;
const SPAN_MS = 60_000;
const ERRORS_SHOWN = 10;
const REQUESTS_SHOWN = 25;
const DAY_MS = 86_400_000;
const COUNTERS = ['requests', 'refused', 'failed', 'receivedBytes', 'sentBytes'];
const line = (name, colour, counter) => ({ name, colour, valueOf: sample => sample[counter] });
const toneOf = status => (status >= 500 ? 'bad' : status >= 400 ? 'warn' : 'good');
const REQUESTS = [line('All', 'series0', 'requests'), line('Refused', 'series2', 'refused'), line('Failed', 'series3', 'failed')];
const BYTES = [line('Received', 'series0', 'receivedBytes'), line('Sent', 'series1', 'sentBytes')];

export async function trafficView(page) {
  let before;
  let samples = [];
  const { pause, content } = await live(page, REFRESH_MS, async () => {
    const nodes = (await admin('traffic', {}, page.signal)).map(one => ({ ...one, name: one.name ?? `node ${one.node}` }));
    if (before) samples = [...samples, ratesOf(before, nodes)].filter(sample => performance.now() - sample.at <= SPAN_MS);
    before = nodes;
    const newest = (list, limit) => nodes.flatMap(({ name, report }) => report?.[list].map(request => ({ ...request, name })) ?? [])
      .sort((a, b) => b.timeMs + b.durationMs - a.timeMs - a.durationMs).slice(0, limit);
    return [
      nodes.filter(({ report }) => !report).map(({ name }) => notice('warn', 'bad', `The requests of ${name} are missing. It is offline, or an upgrade is not finished.`)),
      el('div.halves', {},
        card('Requests per second', null, timeChart(REQUESTS, samples, SPAN_MS, number)), card('Bytes per second', null, timeChart(BYTES, samples, SPAN_MS, size))),
      requestCard('Latest errors', newest('errors', ERRORS_SHOWN), empty('good', 'No errors')),
      requestCard('Latest requests', newest('latest', REQUESTS_SHOWN), empty('pulse', 'No requests since you opened this page')),
    ];
  });
  return [heading('Requests', { about: 'Current traffic on all nodes. A request is counted when it completes.', actions: pause }), content];
}

// Each node is measured by its own clock.
function ratesOf(before, nodes) {
  const sample = { at: performance.now(), ...Object.fromEntries(COUNTERS.map(counter => [counter, 0])) };
  for (const { node, report } of nodes) {
    const old = before.find(one => one.node === node)?.report;
    if (!report || old?.sinceMs !== report.sinceMs || report.clockMs <= old.clockMs) continue;
    for (const counter of COUNTERS) sample[counter] += 1000 * (report[counter] - old[counter]) / (report.clockMs - old.clockMs);
  }
  return sample;
}

const requestCard = (title, requests, ifEmpty) => card(title, null, table(title, [
  ['Time', ({ timeMs }) => (Date.now() - timeMs < DAY_MS ? clock(timeMs) : time(timeMs)), 'soft.extra'],
  ['Request', ({ operation, bucket, key }) => [el('strong', {}, operation), el('p.hint', {}, key ? `${bucket}/${key}` : bucket)], 'subject'],
  ['Response', ({ status, error, id }) => [badge(`${status} ${error}`, toneOf(status)), el('code.brief', {}, id)], 'answer'],
  ['Who', ({ principal }) => principal.split(':').pop() || 'unknown', 'extra'],
  ['Node', request => request.name, 'extra'],
  ['Duration', request => `${number(request.durationMs)} ms`, 'number.extra'],
  ['Request id', request => el('code', {}, request.id), 'number.extra.soft'],
], requests, ifEmpty));
