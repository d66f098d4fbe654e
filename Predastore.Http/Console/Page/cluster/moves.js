// The buckets that are being migrated from other stores, or from MinIO's drives.
import { admin } from '../api/client.js';
import { may } from '../api/routes.js';
import { bucketLink } from '../buckets/access.js';
import { meter } from '../ui/charts.js';
import { button } from '../ui/controls.js';
import { dialog } from '../ui/dialogs.js';
import { el } from '../ui/dom.js';
import { count, number, size, span, time } from '../ui/format.js';
import { badge, card, facts, filteredTable, table } from '../ui/layout.js';
import { notice } from '../ui/messages.js';
import { reportDialog } from './movereport.js';
import { VOLUME_REMOTE, drivesFact, reclaimFacts, spaceFact, wayBackCell } from './takeover.js';

/** @import { Drives, Reclaim, Space } from './takeover.js' */
/**
 * @typedef {'versions' | 'versionsLeft' | 'bytes' | 'bytesLeft' | 'bytesPerSecond' | 'limit' | 'failing' | 'notes'
 *   | 'unchecked'} Figure
 * @typedef {Record<Figure, number> & { bucket: string, remote: string, phase: string, listed: boolean, verifying: boolean,
 *   cut: ?string, ended: ?string, error: ?string, reclaim?: ?Reclaim }} Moved
 */
/**
 * A node of an older version sends no `space`, `drives` or `reclaim`.
 * @typedef {{ buckets: Moved[], secondsLeft?: ?number, space?: ?Space, drives?: ?Drives }} Status
 */

const ENDED_SHOWN_MS = 24 * 3600 * 1000;
const YEAR_SECONDS = 365 * 24 * 3600;
const BUCKETS_SHOWN = 20;
const REASONS_SHOWN = 3;
/** @type {Record<string, string>} */
const TONES = { done: 'good', cancelled: 'plain' };

/**
 * One card for each remote. There is none during an upgrade, or if the metadata does not answer: the page says that itself.
 * @param {AbortSignal} signal
 */
export async function moveCards(signal) {
  /** @type {Status} */
  const status = await admin('move/status', {}, signal).catch(() => ({ buckets: [] }));
  // A takeover converts bucket after bucket for days. Those that are done stay, because they have no way back.
  const recent = status.buckets.filter(bucket => !bucket.ended || Date.now() - Date.parse(bucket.ended) < ENDED_SHOWN_MS);
  return [...new Set(recent.map(bucket => bucket.remote))].map(remote => moveCard(remote, {
    ...status,
    buckets: status.buckets.filter(bucket => bucket.remote === remote),
    drives: remote === VOLUME_REMOTE ? status.drives : null,
  }));
}

/** A tiny limit gives times that no date can hold. @param {number} seconds */
const timeLeft = seconds => (seconds < YEAR_SECONDS
  ? `About ${span(seconds)}, until ${time(Date.now() + seconds * 1000)}` : 'More than a year');

/** @type {(here: number, all: number, format: (amount: number) => string, isListed: boolean) => string} */
const partOf = (here, all, format, isListed) => `${format(here)} of ${isListed ? '' : 'at least '}${format(all)}`;

/** Small objects take their time by their number, and large ones by their bytes. @param {Moved} moved */
const percentOf = ({ versions, versionsLeft, bytes, bytesLeft, listed }) => (listed
  ? Math.floor(100 * (1 - Math.max(versionsLeft / (versions || 1), bytesLeft / (bytes || 1)))) : 0);

/** @type {[string, (one: Moved) => unknown, string?][]} */
const COLUMNS = [
  ['Bucket', ({ bucket }) => bucketLink(bucket)],
  ['Phase', ({ phase, failing, listed, verifying }) => [
    badge(phase, TONES[phase] ?? 'warn'), ' ', listed && verifying && [badge('verifying'), ' '],
    failing > 0 && badge(`${number(failing)} failing`, 'bad'),
  ]],
  ['Way back', wayBackCell],
  ['Progress', one => !one.ended && [
    meter(`Migration of ${one.bucket}`, percentOf(one), 100, false),
    el('p.hint', {}, one.listed ? `${percentOf(one)} %` : 'being listed'),
  ], 'gauge'],
  ['Versions', one => number(one.versions), 'extra.number'],
  ['Size', one => size(one.bytes), 'extra.number'],
];

/**
 * A sentence, and the command that ends it.
 * @param {string} remote
 * @param {Moved[]} open
 * @param {Status} status
 */
function nextStep(remote, open, { space, drives }) {
  /** @param {string} phase */
  const isAny = phase => open.some(bucket => bucket.phase === phase);
  /** @type {(verb: string, more?: string) => HTMLElement} */
  const command = (verb, more = '') => el('code', {}, `s3d admin migrate ${verb} --remote ${remote}${more}`);
  const stopped = open.find(bucket => bucket.reclaim?.stopped);
  if (isAny('copying')) return ['Clients still write to the source. Stop them, then run ', command('cutover')];
  if (stopped) {
    return ['The deletion at the source is stopped. To continue it, run ', command('reclaim', ` --bucket ${stopped.bucket}`)];
  }
  if (isAny('cut')) {
    return drives || space?.fits === false
      ? ['Clients can write to this cluster. To give up the way back for a bucket, run ', command('reclaim', ' --bucket NAME')]
      : ['Clients can write to this cluster. To finish the migration, run ', command('finish')];
  }
  if (isAny('finishing')) return `Keep ${drives ? 'MinIO stopped' : 'the source running'} until the migration has ended.`;
  return open.length > 0 ? 'The migration is about to end.' : ['To see what did not carry over, run ', command('report')];
}

/** @type {(open: Moved[], space?: ?Space) => unknown} */
function notices(open, space) {
  /** @type {(tone: string, texts: unknown[]) => unknown} */
  const distinct = (tone, texts) => [...new Set(texts.filter(Boolean))].slice(0, REASONS_SHOWN)
    .map(text => notice(tone, 'bad', text));
  return [
    distinct('bad', open.map(bucket => bucket.error)),
    distinct('warn', open.map(bucket => bucket.reclaim?.waits)),
    distinct('warn', [
      open.length > 0 && space?.problem,
      open.some(bucket => bucket.failing > 0) && 'Some versions cannot be copied. The report says why.',
      open.some(bucket => bucket.reclaim?.kept) && 'Some keys cannot be deleted at the source. The report says why.',
    ]),
  ];
}

/**
 * @param {string} remote
 * @param {Status} status With the buckets of this remote only.
 */
function moveCard(remote, status) {
  const { buckets, secondsLeft, space, drives } = status;
  /** @type {(name: Figure, of?: Moved[]) => number} */
  const total = (name, of = buckets) => of.reduce((all, bucket) => all + bucket[name], 0);
  const open = buckets.filter(bucket => !bucket.ended);
  const isListed = open.every(bucket => bucket.listed);
  const isCopying = total('versionsLeft', open) > 0;
  const unchecked = total('unchecked', open.filter(bucket => bucket.cut));
  const source = remote === VOLUME_REMOTE ? "MinIO's drives" : remote;
  const label = `Buckets from ${source}`;
  const urgentFirst = buckets.toSorted((a, b) => b.failing - a.failing || (b.reclaim?.kept ?? 0) - (a.reclaim?.kept ?? 0)
    || Number(!b.ended) - Number(!a.ended) || b.versionsLeft - a.versionsLeft);
  const showAll = () => dialog(label,
    filteredTable(label, COLUMNS, buckets, (/** @type {Moved} */ one) => one.bucket), { kind: 'wide' });
  return card(`Migration from ${source}`, [
    buckets.length > BUCKETS_SHOWN && button(`All ${count(buckets.length, 'bucket')}`, showAll),
    total('notes') > 0 && may('move/report')
      && button('Report', () => reportDialog(remote, source), { ariaLabel: `Report of the migration from ${source}` }),
  ], el('div.padded.stack', {}, notices(open, space), facts([
    ['Versions copied', partOf(total('versions') - total('versionsLeft'), total('versions'), number, isListed)],
    ['Bytes copied', partOf(total('bytes') - total('bytesLeft'), total('bytes'), size, isListed)],
    ['Tags and locks to recheck', unchecked > 0 && count(unchecked, 'version')],
    ['Speed', isCopying && total('bytesPerSecond') > 0 && `${size(total('bytesPerSecond'))}/s`],
    ['Limit', open[0]?.limit > 0 && `${size(open[0].limit)}/s`],
    ['Time left', (isCopying || unchecked > 0) && secondsLeft && timeLeft(secondsLeft)],
    ['Space', isCopying && space && spaceFact(space)],
    ["MinIO's drives", drives && drivesFact(drives)],
    ...reclaimFacts(buckets),
    ['Report entries', total('notes') > 0 && number(total('notes'))],
    ['Next', nextStep(remote, open, status)],
    ['Not shown below', buckets.length > BUCKETS_SHOWN && count(buckets.length - BUCKETS_SHOWN, 'bucket')],
  ])), table(label, COLUMNS, urgentFirst.slice(0, BUCKETS_SHOWN)));
}
