// Shows and sets the rewind window of a bucket, and the default.
import { admin } from '../api/client.js';
import { readRewindBucket } from '../api/rewind.js';
import { may } from '../api/routes.js';
import { settingCard } from '../settings/document.js';
import { button, field } from '../ui/controls.js';
import { confirmDialog, formDialog } from '../ui/dialogs.js';
import { el } from '../ui/dom.js';
import { count, moment, size } from '../ui/format.js';
import { facts } from '../ui/layout.js';

/** @import { RewindBucket, RewindWindow } from '../api/rewind.js' */

/** @type {[number, string][]} */
const UNITS = [[1, 'second'], [60, 'minute'], [3600, 'hour'], [86_400, 'day']];

/** @param {number} seconds */
const unitOf = seconds => UNITS.findLast(([length]) => seconds % length === 0) ?? UNITS[0];

/** @param {RewindWindow} window */
export function windowText({ keepSeconds, locked }) {
  const [length, noun] = unitOf(keepSeconds);
  return keepSeconds === 0 ? 'off' : `${count(keepSeconds / length, noun)}${locked ? ', locked' : ''}`;
}

/** @param {string} name */
export const rewindCard = name => settingCard(
  { title: 'Rewind', about: 'Keeps deleted and overwritten objects for a while.' }, '',
  async (/** @type {() => void} */ done, /** @type {(isOn: boolean) => void} */ mark) => {
    const { bucket, default: standard } = await readRewindBucket(name);
    mark(bucket.window.keepSeconds > 0);
    return [
      facts([
        ['Window', `${windowText(bucket.window)}${bucket.inherited ? ' (the default)' : ''}`],
        ['Pending change', bucket.pending && `${windowText(bucket.pending)}, not before ${moment(bucket.pendingAt)}`],
        ['Earliest time', moment(bucket.earliest)],
        ['History', bucket.versions > 0 && `${count(bucket.versions, 'version')}, ${size(bucket.bytes)}`],
        ['Last evicted for space', moment(bucket.evicted)],
        ['Suspended', bucket.migrating && 'Nothing is kept until the migration or the upgrade ends.'],
      ]),
      may('rewind/set') && el('div.row', {}, button('Edit', () => windowDialog(bucket, standard, done))),
    ];
  });

/**
 * @param {?RewindBucket} bucket Null edits the default.
 * @param {RewindWindow} standard The default.
 * @param {() => void} done
 */
export function windowDialog(bucket, standard, done) {
  const current = bucket?.window ?? standard;
  const { keepSeconds, locked } = current;
  const [length] = unitOf(keepSeconds);
  const own = el('fieldset.stack', { disabled: Boolean(bucket?.inherited) },
    el('div.pair', {},
      field('Window', 'amount', { type: 'number', min: 0, required: true, value: keepSeconds / length }),
      field('Unit', 'unit', { choices: UNITS.map(([seconds, noun]) => [seconds, `${noun}s`]), value: length })),
    el('p.hint', {}, '0 turns rewind off. A shorter window permanently erases the older history.'),
    field('Lock the window', 'lock', {
      type: 'checkbox', checked: locked,
      hint: 'No key can purge a locked history, and it is never evicted, so full disks refuse writes. '
        + 'Unlocking or shortening takes effect only after one whole window.',
    }));
  formDialog(bucket ? `Rewind window of ${bucket.name}` : 'Default rewind window', [
    bucket && field('Follow the default', 'inherit', {
      type: 'checkbox', checked: bucket.inherited, hint: `The default is ${windowText(standard)}.`,
      onchange: () => { own.disabled = !own.disabled; },
    }),
    own,
  ], {
    work: async (/** @type {Record<string, string>} */ { inherit, amount, unit, lock }) => {
      const next = inherit ? standard : { keepSeconds: Number(amount) * Number(unit), locked: Boolean(lock) };
      const save = () => admin('rewind/set', {
        ...(bucket ? { bucketId: bucket.id } : { default: true }), ...(inherit ? { inherit: true } : next),
      }).then(done);
      const risks = risksOf(current, next);
      if (!risks) return save();
      return confirmDialog(`Change the window from ${windowText(current)} to ${windowText(next)}?`,
        `This applies to ${bucket ? `the bucket ${bucket.name}` : 'all buckets that follow the default'}. ${risks}`,
        { action: next.keepSeconds < keepSeconds ? 'Erase history' : 'Change the lock', work: save });
    },
  });
}

/**
 * What cannot be taken back at once; empty if nothing.
 * @type {(current: RewindWindow, next: RewindWindow) => string}
 */
function risksOf(current, next) {
  const shortens = next.keepSeconds < current.keepSeconds;
  const erased = next.keepSeconds === 0 ? 'All history' : `History older than ${windowText({ ...next, locked: false })}`;
  return [
    shortens && `${erased} is permanently erased, including deleted buckets.`,
    current.locked && (shortens || !next.locked) && 'Because of the lock, the change takes effect only after one whole window.',
    next.locked && (!current.locked || next.keepSeconds > current.keepSeconds)
      && 'A locked history is never evicted, so uploads fail if it fills the disks. Unlocking takes one whole window.',
  ].filter(Boolean).join(' ');
}
