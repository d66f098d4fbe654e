// What buckets and accounts hold.
import { readRewind } from '../api/rewind.js';
import { may } from '../api/routes.js';
import { bucketLink } from '../buckets/access.js';
import { ring } from '../ui/charts.js';
import { iconButton } from '../ui/controls.js';
import { el } from '../ui/dom.js';
import { number, size, sum } from '../ui/format.js';
import { card, empty, filteredTable, heading, named, table } from '../ui/layout.js';
import { notice } from '../ui/messages.js';
import { quotaDialog, quotaOf, readUsage, usedBytes } from './quotas.js';
import { savingTiles } from './saving.js';
import { usageSplit } from './split.js';

const COLOURS = ['series0', 'series1', 'series2', 'series3', 'series4'];

export async function usageView(page) {
  // A cluster has no rewind until its upgrade is finished.
  const [{ buckets, accounts, store }, rewind] = await Promise.all([
    readUsage({}), may('rewind/status') ? readRewind({}, page.signal).catch(() => null) : null,
  ]);
  const split = usageSplit(buckets, sum(rewind?.buckets.filter(row => row.deleted) ?? [], row => row.bytes), page.signal);
  const figures = (whose, more = []) => [
    ['Objects', row => number(row.used.objects), 'number.extra'],
    ['Size', row => size(usedBytes(row)), 'number'],
    ...more,
    ['Quota', quotaOf, 'extra.gauge'],
    may('quota/set') && ['Actions',
      row => iconButton('pen', `Quota of ${row.name ?? row.id}`, () => quotaDialog(whose(row), row.quota, page.reload)), 'actions'],
  ];
  return [
    heading('Usage', { about: 'What the buckets of all accounts hold, including noncurrent versions and incomplete uploads, excluding parity.' }),
    buckets.some(row => row.counting) && notice('warn', 'bad', 'The cluster is still counting older data, so some figures are too low.'),
    split.element,
    store && savingTiles(store),
    el('div.halves', {}, shares('Size by bucket', buckets, usedBytes, size), shares('Objects by bucket', buckets, row => row.used.objects, number)),
    filteredTable('Buckets', [['Bucket', row => bucketLink(row.name)],
      ...figures(row => ({ bucket: row.name }), split.columns)],
      largestFirst(buckets, usedBytes), row => row.name, empty('bucket', 'No buckets yet')),
    accounts.length > 0 && card('Accounts', null, table('Accounts', [['Account', row => named('group', row.id)], ...figures(row => ({ account: row.id }))], accounts)),
  ];
}

const largestFirst = (rows, valueOf) => rows.toSorted((a, b) => valueOf(b) - valueOf(a));

function shares(title, buckets, valueOf, format) {
  const sorted = largestFirst(buckets, valueOf);
  const largest = sorted.slice(0, COLOURS.length);
  // A bucket has the same colour in both pictures.
  const bySize = largestFirst(buckets, usedBytes);
  const free = COLOURS.filter((_, index) => !largest.includes(bySize[index]));
  const slices = [
    ...largest.map(row => ({ name: row.name, value: valueOf(row), colour: COLOURS[bySize.indexOf(row)] ?? free.shift() })),
    { name: 'all others', value: sum(sorted.slice(COLOURS.length), valueOf), colour: 'series5' },
  ].filter(slice => slice.value > 0);
  return card(title, null, slices.length ? ring(slices, format) : empty('bars', 'Nothing is stored yet'));
}
