// Shows what a restore would do or has done: its counts, its keys, and the settings of a deleted bucket.
import { admin } from '../api/client.js';
import { button } from '../ui/controls.js';
import { el, fill } from '../ui/dom.js';
import { count, moment, size } from '../ui/format.js';
import { facts } from '../ui/layout.js';

/** @import { BucketSetting, Figure, Outcome, Plan, Restore, RestoreKey } from '../api/rewind.js' */
/** @typedef {() => AsyncGenerator<RestoreKey>} Keys */

const KEYS_SHOWN = 500;

/** @type {(outcomes: Outcome[], figure: Figure) => number} */
export const total = (outcomes, figure) => outcomes.reduce((sum, { counts }) => sum + counts[figure], 0);

/** @param {Outcome[]} outcomes */
export const leftOutOf = outcomes => total(outcomes, 'skipped') + total(outcomes, 'kept');

/** @param {Outcome[]} outcomes */
export const changesOf = outcomes => total(outcomes, 'restored') + total(outcomes, 'versions') + total(outcomes, 'deleted');

/** @param {Outcome[]} outcomes */
export function summary(outcomes, isPlan = false) {
  const [{ target, request }] = outcomes;
  /** @type {(figure: Figure, noun: string, rest: string) => string | false} */
  const line = (figure, noun, rest) => total(outcomes, figure) > 0 && `${count(total(outcomes, figure), noun)} ${rest}`;
  return facts([
    ['Bucket', target],
    ['Prefix', outcomes.length === 1 && request.prefix],
    [request.deleted ? 'Deleted since' : 'Point in time', moment(request.at)],
    [isPlan ? 'Will restore' : 'Restored',
      `${count(total(outcomes, 'restored'), 'object')}, ${size(total(outcomes, 'restoredBytes'))}`],
    [isPlan ? 'Will overwrite' : 'Overwritten', line('overwritten', 'object', 'changed since that time')],
    [isPlan ? 'Will delete' : 'Deleted', line('deleted', 'object', 'created since that time')],
    ['Versions', line('versions', 'version', 'back with the original ID')],
    [isPlan ? 'Will make private' : 'Made private', line('madePrivate', 'version', 'that had a public ACL')],
  ]);
}

/**
 * Reads the keys only when it is open, and holds one part of them at a time.
 * @type {(title: string, keys: Keys, open: boolean) => HTMLElement}
 */
function keyList(title, keys, open) {
  const rows = el('ul.keys', { tabIndex: 0, ariaLabel: title });
  let source = keys();
  const more = button('Next keys', async () => {
    const part = [];
    try {
      for (let one; part.length < KEYS_SHOWN && !(one = await source.next()).done;) part.push(one.value);
    } catch (error) {
      source = keys();
      throw error;
    }
    if (part.length < KEYS_SHOWN) more.remove();
    if (part.length === 0) return;
    fill(rows, part.map(({ key, outcome, reason }) => el('li', {}, key, ' ', el('span.hint', {},
      reason ?? (outcome === 'versions-restored' ? 'will get versions back' : `will be ${outcome}`)))));
    rows.scrollTop = 0;
  });
  return el('details', { open, ontoggle: () => rows.hasChildNodes() || more.click() }, el('summary', {}, title), rows, more);
}

/** @param {Plan[]} plans */
export function plannedKeys(plans) {
  /** @type {(listKeys: boolean) => Keys} */
  const keysOf = listKeys => async function* keys() {
    for (const { request } of plans) {
      /** @type {Plan | undefined} */
      let page;
      do {
        page = await admin('rewind/plan', { request, after: page?.next, listKeys });
        yield* (page?.keys ?? []).filter(({ reason }) => !reason === listKeys);
      } while (page?.next);
    }
  };
  return [
    leftOutOf(plans) > 0 && keyList(`${count(leftOutOf(plans), 'key')} will be left out`, keysOf(false), true),
    changesOf(plans) > 0 && keyList('Keys that will change', keysOf(true), false),
  ];
}

/** @param {Restore[]} jobs */
export const leftOutKeys = (jobs, open = true) => leftOutOf(jobs) > 0 && keyList(`${count(leftOutOf(jobs), 'key')} left out`,
  async function* keys() {
    for (const { id } of jobs) {
      /** @type {Restore | undefined} */
      let page;
      do {
        page = await admin('rewind/progress', { id, after: page?.next });
        yield* page?.leftOut ?? [];
      } while (page?.next);
    }
  }, open);

/** @param {BucketSetting[]} settings */
export const settingList = settings => settings.map(({ name, value, kept }) => el('details', {},
  el('summary', {}, `Setting “${name}” ${kept ? 'comes back' : 'does not come back as it was'}`), el('pre.command', {}, value)));
