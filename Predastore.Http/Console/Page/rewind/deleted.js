// "Recently deleted": the deleted buckets, the buckets that have a rewind history, and the latest restores.
import { admin } from '../api/client.js';
import { readRewind } from '../api/rewind.js';
import { HISTORY, may, RESTORING } from '../api/routes.js';
import { bucketLink } from '../buckets/access.js';
import { button, searchBox } from '../ui/controls.js';
import { el, fill, href } from '../ui/dom.js';
import { count, number, size, time } from '../ui/format.js';
import { badge, card, empty, heading, named, table } from '../ui/layout.js';
import { notice } from '../ui/messages.js';
import { askToRestoreBucket } from './frame.js';
import { leftOutKeys } from './outcome.js';
import { undoButton } from './restore.js';
import { windowDialog, windowText } from './setting.js';

/** @import { Restore, RewindBucket } from '../api/rewind.js' */
/** @typedef {[string, (bucket: RewindBucket) => unknown, string?]} Column */

const BUCKETS_SHOWN = 100;
const RESTORES_SHOWN = 10;
/** @type {Record<string, string>} */
const TONES = { running: 'warn', done: 'good', failed: 'bad' };
/** @type {(isLink: boolean) => Column} */
const nameColumn = isLink => ['Bucket',
  ({ name, id }) => named('bucket', name, isLink ? href('rewind', name, '', '', id) : undefined)];
/** @type {Column} */
const EARLIEST = ['Earliest time', bucket => time(bucket.earliest), 'number.soft'];
/** @type {() => Column[]} */
const common = () => [
  nameColumn(may(...HISTORY)),
  ['Account', bucket => bucket.account, 'extra.soft'],
  ['History', ({ versions, bytes }) => `${count(versions, 'version')}, ${size(bytes)}`, 'number.extra'],
];

/** @param {{ signal: AbortSignal, reload: () => void }} page */
export async function deletedView(page) {
  const { buckets, restores, limited, default: standard } = await readRewind({}, page.signal);
  const latest = restores.length > 0 && restoreCard(restores, page.reload, limited || may(...RESTORING));
  if (limited) {
    return [
      heading('Recently deleted', { about: 'Open a bucket to undo changes. Only an administrator restores a deleted bucket.' }),
      bucketCard('Buckets that you may restore', buckets, empty('bucket', 'No buckets'), [nameColumn(true), EARLIEST]),
      latest,
    ];
  }
  const deleted = buckets.filter(bucket => bucket.deleted)
    .sort((a, b) => Date.parse(`${b.deleted}`) - Date.parse(`${a.deleted}`));
  const changed = buckets.filter(bucket => !bucket.deleted && bucket.versions > 0).sort((a, b) => b.bytes - a.bytes);
  return [
    heading('Recently deleted', {
      about: `Rewind keeps deleted buckets and objects. The default window is ${windowText(standard)}.`,
      actions: may('rewind/set') && button('Set the default window', () => windowDialog(null, standard, page.reload)),
    }),
    bucketCard('Deleted buckets', deleted, empty('bucket', 'No deleted buckets'), [
      ...common(),
      ['Deleted', bucket => time(bucket.deleted), 'number.extra.soft'],
      ['Actions', bucket => may(...RESTORING) && button('Restore', () => askToRestoreBucket(bucket, page.reload),
        { picture: 'restore', ariaLabel: `Restore ${bucket.name}` }), 'actions'],
    ]),
    bucketCard('Buckets with deleted or overwritten objects', changed, empty('trash', 'No existing bucket has a history'), [
      ...common(), EARLIEST,
    ]),
    latest,
  ];
}

/** For the list of buckets, which must also work without rewind. */
export async function deletedNotice() {
  const status = may('rewind/status', ...RESTORING) ? await readRewind({}).catch(() => null) : null;
  const deleted = status?.buckets.filter(bucket => bucket.deleted).length ?? 0;
  return deleted > 0 && notice('plain', 'restore', `${count(deleted, 'deleted bucket')} can still be restored. `,
    el('a.link', { href: href('deleted') }, 'Show deleted buckets'));
}

/** @type {(title: string, buckets: RewindBucket[], ifEmpty: HTMLElement, columns: Column[]) => HTMLElement} */
function bucketCard(title, buckets, ifEmpty, columns) {
  if (buckets.length === 0) return card(title, null, ifEmpty);
  const rows = el('div');
  /** @param {string} text */
  function draw(text) {
    const found = buckets.filter(bucket => bucket.name.includes(text.toLowerCase()));
    fill(rows, table(title, columns, found.slice(0, BUCKETS_SHOWN), empty('search', 'No name matches')),
      found.length > BUCKETS_SHOWN
        && el('p.hint.padded', {}, `Filter by name to see ${number(found.length - BUCKETS_SHOWN)} more.`));
  }
  draw('');
  return card(title, searchBox('Filter by name', '', draw), rows);
}

/** @type {(restores: Restore[], reload: () => void, mayRestore: boolean) => HTMLElement} */
function restoreCard(restores, reload, mayRestore) {
  /** @type {[string, (job: Restore) => unknown, string?][]} */
  const columns = [
    ['Into', ({ target }) => bucketLink(target)],
    ['State', ({ state, error }) => [badge(state, TONES[state]), error && el('p.hint', {}, error)]],
    ['Restored', job => [count(job.counts.restored, 'object'),
      mayRestore && job.state !== 'running' && leftOutKeys([job], false)]],
    ['By', job => job.startedBy?.replace(/arn:aws:\w+::\d+:/, ''), 'extra'],
    ['Started', job => time(job.started), 'number.extra.soft'],
    ['Actions', job => mayRestore && (job.state === 'running'
      ? button('Stop', () => admin('rewind/cancel', { id: job.id }).then(reload))
      : undoButton([job], reload)), 'actions'],
  ];
  const shown = restores.toReversed().filter((job, index) => index < RESTORES_SHOWN || job.state === 'running');
  return card('Latest restores', button('Refresh', reload, { picture: 'refresh' }), table('Restores', columns, shown));
}
