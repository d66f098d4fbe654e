// The buckets that are being moved in from other stores.
import { admin } from '../api/client.js';
import { bucketLink } from '../buckets/access.js';
import { meter } from '../ui/charts.js';
import { el } from '../ui/dom.js';
import { count, number, size, time } from '../ui/format.js';
import { badge, card, facts, table } from '../ui/layout.js';
import { notice } from '../ui/messages.js';

/** @typedef {'versions' | 'versionsLeft' | 'bytes' | 'bytesLeft' | 'bytesPerSecond' | 'limit' | 'failing' | 'notes'} Figure */
/**
 * @typedef {Record<Figure, number>
 *   & { bucket: string, remote: string, phase: string, listed: boolean, ended: ?string, error: ?string }} Moved
 */

const ENDED_SHOWN_MS = 24 * 3600 * 1000;
const YEAR_SECONDS = 365 * 24 * 3600;
const BUCKETS_SHOWN = 20;
/** @type {Record<string, string>} */
const TONES = { done: 'good', cancelled: 'plain' };
const NEXT = [
  ['copying', ['Clients still write to the source. Stop them, then run ', 's3d admin migrate cutover']],
  ['cut', ['Clients can write to this cluster. To finish the migration, run ', 's3d admin migrate finish']],
  ['finishing', ['Keep the source running until the migration is finished. To see the report, run ', 's3d admin migrate report']],
];

/**
 * One card for each remote. There is none during an upgrade, or if the metadata does not answer: the page says that itself.
 * @param {AbortSignal} signal
 */
export async function moveCards(signal) {
  /** @type {{ buckets: Moved[], secondsLeft: ?number }} */
  const status = await admin('move/status', {}, signal).catch(() => ({ buckets: [], secondsLeft: null }));
  const shown = status.buckets.filter(bucket => !bucket.ended || Date.now() - Date.parse(bucket.ended) < ENDED_SHOWN_MS);
  const remotes = [...new Set(shown.map(bucket => bucket.remote))];
  return remotes.map(remote => moveCard(remote, shown.filter(bucket => bucket.remote === remote), status.secondsLeft ?? 0));
}

/** A tiny limit gives times that no date can hold. @param {number} seconds */
const timeIn = seconds => (seconds < YEAR_SECONDS ? time(Date.now() + seconds * 1000) : 'in more than a year');

/** @type {(here: number, all: number, format: (amount: number) => string, isListed: boolean) => string} */
const partOf = (here, all, format, isListed) => `${format(here)} of ${isListed ? '' : 'at least '}${format(all)}`;

/** Small objects take their time by their number, and large ones by their bytes. @param {Moved} moved */
const percentOf = ({ versions, versionsLeft, bytes, bytesLeft, listed }) => (listed
  ? Math.floor(100 * (1 - Math.max(versionsLeft / (versions || 1), bytesLeft / (bytes || 1)))) : 0);

/** @type {[string, (one: Moved) => unknown, string?][]} */
const COLUMNS = [
  ['Bucket', ({ bucket }) => bucketLink(bucket)],
  ['Phase', ({ phase, failing }) => [
    badge(phase, TONES[phase] ?? 'warn'), ' ', failing > 0 && badge(`${number(failing)} failing`, 'bad'),
  ]],
  ['Progress', one => !one.ended && [
    meter(`Migration of ${one.bucket}`, percentOf(one), 100, false),
    el('p.hint', {}, one.listed ? `${percentOf(one)} %` : 'being listed'),
  ], 'gauge'],
  ['Versions', one => number(one.versions), 'extra.number'],
  ['Size', one => size(one.bytes), 'extra.number'],
];

/**
 * @param {string} remote
 * @param {Moved[]} buckets
 * @param {number} secondsLeft
 */
function moveCard(remote, buckets, secondsLeft) {
  /** @param {Figure} name */
  const total = name => buckets.reduce((all, bucket) => all + bucket[name], 0);
  const open = buckets.filter(bucket => !bucket.ended);
  const isListed = open.every(bucket => bucket.listed);
  const errors = [...new Set(open.map(bucket => bucket.error).filter(Boolean))];
  const [words, command] = NEXT.find(([phase]) => open.some(bucket => bucket.phase === phase))?.[1]
    ?? ['To see what did not carry over, run ', 's3d admin migrate report'];
  const urgentFirst = buckets.toSorted((a, b) => b.failing - a.failing || b.versionsLeft - a.versionsLeft);
  return card(`Migration from ${remote}`, null,
    el('div.padded.stack', {}, errors.slice(0, 3).map(error => notice('bad', 'bad', error)), facts([
      ['Versions copied', partOf(total('versions') - total('versionsLeft'), total('versions'), number, isListed)],
      ['Bytes copied', partOf(total('bytes') - total('bytesLeft'), total('bytes'), size, isListed)],
      ['Speed', total('versionsLeft') > 0 && total('bytesPerSecond') > 0 && `${size(total('bytesPerSecond'))}/s`],
      ['Limit', open[0]?.limit > 0 && `${size(open[0].limit)}/s`],
      ['Estimated completion', total('versionsLeft') > 0 && secondsLeft > 0 && timeIn(secondsLeft)],
      ['Report entries', total('notes') > 0 && number(total('notes'))],
      ['Next', [words, el('code', {}, `${command} --remote ${remote}`)]],
      ['Not shown below', buckets.length > BUCKETS_SHOWN && count(buckets.length - BUCKETS_SHOWN, 'bucket')],
    ])),
    table(`Buckets from ${remote}`, COLUMNS, urgentFirst.slice(0, BUCKETS_SHOWN)));
}
