// The Rewind tab: the incidents, and a folder at a point in time. That is read through the bucket alias, as any S3 client would.
import { folderRefusal, readAlias, readIncidents, readRewind, readRewindBucket, seesHistory } from '../api/rewind.js';
import { refusals } from '../api/rights.js';
import { may, RESTORING } from '../api/routes.js';
import { Folder } from '../buckets/folder.js';
import { bucketHeading, listCard } from '../buckets/frame.js';
import { selection } from '../buckets/objects.js';
import { downloadAll } from '../transfers/download.js';
import { button, field, iconButton } from '../ui/controls.js';
import { el, go, href } from '../ui/dom.js';
import { moment, size, time } from '../ui/format.js';
import { card, empty, locked, named } from '../ui/layout.js';
import { notice, problem } from '../ui/messages.js';
import { askToRestoreBucket, evictionNotice, RESTORE_BUCKET_FIRST, rewindHeading, whyNoHistory } from './frame.js';
import { incidentCard } from './incidents.js';
import { secondOf, timePicker } from './picker.js';
import { requestsFor, restore, restoreWithOptions } from './restore.js';

/** @import { Incident, RewindBucket } from '../api/rewind.js' */
/** @import { Item } from '../buckets/folder.js' */
/** @typedef {{ signal: AbortSignal, reload: () => void }} Page */
/**
 * @typedef {{ bucket: Pick<RewindBucket, 'name' | 'id' | 'deleted' | 'mayRestore'>, alias: string, at: string,
 *   folder: string }} Place
 */

const READER_AGE_MS = 600_000;

/**
 * @param {Page} page
 * @param {string} name
 */
export async function rewindView(page, name, folder = '', text = '', id = '', picked = '') {
  if (!await seesHistory(name)) return readerView(page, name, folder, text, picked);
  const { bucket, now } = await readRewindBucket(name, id);
  const { earliest } = bucket;
  if (!earliest) {
    const reason = whyNoHistory(bucket) ?? empty('restore', 'No history yet');
    return [await rewindHeading('rewind', bucket, folder), evictionNotice(bucket, now), el('div.card', {}, reason)];
  }
  const list = await readIncidents({ bucketId: bucket.id, prefix: folder }, page.signal);
  const { incidents } = list;
  const [last] = incidents;
  const beforeLast = last ? last.undo && last.started : bucket.deleted ?? now;
  const at = secondOf(picked || Math.max(Date.parse(earliest), Date.parse(beforeLast ?? earliest)));
  const picker = timePicker({ at, earliest, now, incidents }, next => go('rewind', name, folder, '', bucket.id, next));
  if (!picked) {
    return [
      await rewindHeading('rewind', bucket, folder),
      bucket.migrating && el('div.card', {}, whyNoHistory(bucket)),
      evictionNotice(bucket, now),
      incidentCard(page, bucket, folder, list),
      card(may(...RESTORING) ? 'Browse, clone or restore a point in time' : 'Choose a point in time', null,
        el('div.padded', {}, picker)),
    ];
  }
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
  const mayBrowse = bucket.deleted
    ? !(await refusals(['rewind:Read'], `arn:aws:rewind:::deleted/${name}/${bucket.id}`))('rewind:Read')
    : await readAlias(name);
  return [
    await rewindHeading('rewind', bucket, folder, bucket.mayRestore && await actions(place, page.reload)),
    picker,
    mayBrowse && aliasNotice(place),
    insideNotice(place, incidents),
    mayBrowse ? await objectList(page, place, text)
      : locked("To browse the objects of that time, a key of the bucket's account needs rewind:Read."),
  ];
}

/**
 * For a key with rewind:Read. It lists and downloads through the alias, and sees neither the log nor the restores.
 * @type {(page: Page, name: string, folder: string, text: string, picked: string) => Promise<unknown[]>}
 */
async function readerView(page, name, folder, text, picked) {
  const at = secondOf(picked || Date.now() - READER_AGE_MS);
  const alias = await readAlias(name, at);
  const top = await bucketHeading('rewind', name, folder);
  if (!alias) return [top, locked('Your key may not read the history of this bucket. It needs rewind:Read.')];
  // Such a key learns the start of the window only from this error. The list shows all other errors.
  const earliest = await new Folder(alias, folder, page.signal, name).page(folder)
    .then(() => null, error => error.code === 'OutsideRewindWindow' && /earliest time is (\S+Z)/.exec(error.message)?.[1]);
  if (earliest && !picked) return readerView(page, name, folder, text, earliest);
  const place = { bucket: { name, id: '', deleted: null }, alias, at, folder };
  return [
    top,
    timePicker({ at, now: secondOf(Date.now()) }, next => go('rewind', name, folder, '', '', next)),
    aliasNotice(place),
    locked('Your key may browse and download earlier objects. To restore them in place, it needs rewind:Restore.'),
    await objectList(page, place, text),
  ];
}

/** @param {Place} place */
const aliasNotice = ({ at, alias }) => notice('warn', 'restore', 'Read-only, as of ', el('strong', {}, moment(at)), '. ',
  el('span.extra', {}, 'S3 clients can read it as ', el('code', {}, `s3://${alias}`)));

/** @type {(place: Place, incidents: Incident[]) => unknown} */
function insideNotice({ bucket, at, folder }, incidents) {
  const inside = incidents.find(one => Date.parse(one.started) < Date.parse(at) && Date.parse(at) <= Date.parse(one.ended));
  return inside && notice('bad', 'bad', `This time is in the middle of an incident: ${inside.summary}. `,
    el('a.link', { href: href('rewind', bucket.name, folder, '', bucket.id) }, 'Undo all of it instead'));
}

/** @type {(place: Place, done: () => void) => Promise<unknown>} */
async function actions({ bucket, at, folder }, done) {
  const main = { kind: 'main', picture: 'restore' };
  if (bucket.deleted) {
    const context = el('p', {}, `The bucket comes back with the objects of ${moment(at)}.`);
    return button('Restore bucket', () => askToRestoreBucket(bucket, done, { at }, context), main);
  }
  const common = { bucketId: bucket.id, at, prefix: folder || undefined };
  const refused = await folderRefusal(bucket.name, folder);
  const path = folder ? `${bucket.name}/${folder}` : bucket.name;
  return [
    may(...RESTORING) && button('Clone', () => restoreWithOptions(`Clone ${path}`, [
      el('p', {}, `A new, private bucket gets the objects of ${moment(at)}. No data is copied.`),
      field('Name of the new bucket', 'to', { required: true }),
    ], ({ to }) => ({ ...common, to }), done), { picture: 'copy' }),
    button(folder ? 'Restore folder' : 'Restore bucket', () => restoreWithOptions(`Restore ${path}`, [
      el('p', {}, `Every object of ${moment(at)} becomes current again. What it replaces goes into the rewind history.`),
      field('Also delete the objects created since', 'exact', { type: 'checkbox' }),
    ], ({ exact }) => ({ ...common, exact: Boolean(exact) }), done), { ...main, refused }),
  ];
}

/** @type {(page: Page, place: Place, text: string) => Promise<HTMLElement>} */
async function objectList(page, { bucket, alias, at, folder }, text) {
  const content = new Folder(alias, folder, page.signal, bucket.name);
  const refused = bucket.deleted && RESTORE_BUCKET_FIRST;
  /** @param {Item} item */
  const nameOf = item => item.key.slice(folder.length);
  /** @param {Item[]} items */
  const restoreItems = items => restore(requestsFor({ bucketId: bucket.id, at }, items), page.reload);
  const chosen = selection((/** @type {Item[]} */ items) => [
    button('Download', () => downloadAll(alias, folder, items), { picture: 'download' }),
    bucket.mayRestore && button('Restore', () => restoreItems(items), { picture: 'restore', refused }),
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
      bucket.mayRestore && iconButton('restore', `Restore ${nameOf(item)}`, () => restoreItems([item]), { refused }),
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
