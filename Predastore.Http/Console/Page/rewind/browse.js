// A folder as it was at a point in time. It is read through the bucket alias, as any S3 client would.
import { readChanges, readRewind, readRewindBucket } from '../api/rewind.js';
import { Folder } from '../buckets/folder.js';
import { listCard } from '../buckets/frame.js';
import { selection } from '../buckets/objects.js';
import { downloadAll } from '../transfers/download.js';
import { button, field, iconButton } from '../ui/controls.js';
import { el, go, href } from '../ui/dom.js';
import { moment, size, time } from '../ui/format.js';
import { empty, named } from '../ui/layout.js';
import { notice, problem } from '../ui/messages.js';
import { askToRestoreBucket, RESTORE_BUCKET_FIRST, rewindHeading, whyNoHistory } from './frame.js';
import { secondOf, timePicker } from './picker.js';
import { requestsFor, restore, restoreWithOptions } from './restore.js';

/** @import { RewindBucket } from '../api/rewind.js' */
/** @import { Item } from '../buckets/folder.js' */
/** @typedef {{ signal: AbortSignal, reload: () => void }} Page */
/** @typedef {{ bucket: RewindBucket, alias: string, at: string, folder: string }} Place */

/**
 * @param {Page} page
 * @param {string} name
 */
export async function rewindView(page, name, folder = '', text = '', id = '', picked = '') {
  const { bucket, now } = await readRewindBucket(name, id);
  const { earliest } = bucket;
  if (!earliest) {
    const reason = whyNoHistory(bucket) ?? empty('restore', 'No history yet');
    return [await rewindHeading('rewind', bucket, folder), el('div.card', {}, reason)];
  }
  const { changes } = await readChanges({ bucketId: bucket.id, prefix: folder, limit: 1000 }, page.signal);
  // Without a choice, show the second before the last change.
  const at = secondOf(picked || Math.max(Date.parse(earliest), Date.parse(changes[0]?.time ?? bucket.deleted ?? now)));
  if (!page.signal.aborted) history.replaceState(null, '', href('rewind', name, folder, text, bucket.id, at));
  const picker = timePicker({ at, earliest, now, changes }, next => go('rewind', name, folder, '', bucket.id, next));
  let alias;
  try {
    [{ alias }] = (await readRewind({ bucketId: bucket.id, at }, page.signal)).buckets;
    if (!alias) {
      throw new Error(`${moment(at)} is outside the rewind window. `
        + `Choose a time from ${moment(earliest)} to ${moment(bucket.deleted ?? now)}.`);
    }
  } catch (error) {
    return [await rewindHeading('rewind', bucket, folder), picker, problem(error)];
  }
  const place = { bucket, alias, at, folder };
  return [
    await rewindHeading('rewind', bucket, folder, actions(place, page.reload)),
    picker,
    notice('warn', 'restore', 'Read-only, as of ', el('strong', {}, moment(at)), '. ',
      el('span.extra', {}, 'S3 clients can read it as ', el('code', {}, `s3://${alias}`))),
    await objectList(page, place, text),
  ];
}

/** @type {(place: Place, done: () => void) => unknown} */
function actions({ bucket, at, folder }, done) {
  const main = { kind: 'main', picture: 'restore' };
  if (bucket.deleted) return button('Restore bucket', () => askToRestoreBucket(bucket, done, at), main);
  const common = { bucketId: bucket.id, at, prefix: folder || undefined };
  const path = folder ? `${bucket.name}/${folder}` : bucket.name;
  return [
    button('Clone', () => restoreWithOptions(`Clone ${path}`, [
      el('p', {}, `A new, private bucket gets the objects of ${moment(at)}. No data is copied.`),
      field('Name of the new bucket', 'to', { required: true }),
    ], ({ to }) => ({ ...common, to }), done), { picture: 'copy' }),
    button(folder ? 'Restore folder' : 'Restore bucket', () => restoreWithOptions(`Restore ${path}`, [
      el('p', {}, `Every object of ${moment(at)} becomes current again. What it replaces goes into the rewind history.`),
      field('Also delete the objects created since', 'exact', { type: 'checkbox' }),
    ], ({ exact }) => ({ ...common, exact: Boolean(exact) }), done), main),
  ];
}

/** @type {(page: Page, place: Place, text: string) => Promise<HTMLElement>} */
async function objectList(page, { bucket, alias, at, folder }, text) {
  const content = new Folder(alias, folder, page.signal);
  const refused = bucket.deleted && RESTORE_BUCKET_FIRST;
  /** @param {Item} item */
  const nameOf = item => item.key.slice(folder.length);
  /** @param {Item[]} items */
  const restoreItems = items => restore(requestsFor({ bucketId: bucket.id, at }, items), page.reload);
  const chosen = selection((/** @type {Item[]} */ items) => [
    button('Download', () => downloadAll(alias, folder, items), { picture: 'download' }),
    button('Restore', () => restoreItems(items), { picture: 'restore', refused }),
  ]);
  /** @type {(prefix: string) => [string, (item: Item) => unknown, string, unknown?][]} */
  const columnsOf = prefix => [
    ['Choose', item => chosen.box(item, nameOf(item)), 'choose', chosen.boxOfAll(() => content.whole(prefix))],
    ['Name', item => (item.isFolder
      ? named('folder', nameOf(item), href('rewind', bucket.name, item.key, '', bucket.id, at))
      : named('file', nameOf(item))), 'name'],
    ['Size', item => !item.isFolder && size(item.bytes), 'number'],
    ['Changed', item => time(item.changed), 'when.extra'],
    ['Actions', item => [
      iconButton('download', `Download ${nameOf(item)}`, () => downloadAll(alias, folder, [item])),
      iconButton('restore', `Restore ${nameOf(item)}`, () => restoreItems([item]), { refused }),
    ], 'actions.extra'],
  ];
  const { element } = await listCard('rewind', bucket.name, folder, text, (/** @type {string} */ prefix) => {
    chosen.clear();
    return {
      label: 'Objects', noun: 'item', columns: columnsOf(prefix),
      load: (/** @type {string} */ after) => content.page(prefix, after),
      ifEmpty: empty('folder', prefix === folder ? 'No objects at that time' : 'No name had this prefix at that time'),
    };
  }, bucket.id, at);
  element.append(chosen.bar);
  return element;
}
