// The objects and folders of one folder.
import { send } from '../api/client.js';
import { copyObject } from '../api/multipart.js';
import { refusals, s3Arn } from '../api/rights.js';
import { deleteObjects, folderOf, pathOf } from '../api/s3.js';
import { emptiedOffer } from '../rewind/incidents.js';
import { downloadAll } from '../transfers/download.js';
import { acceptDrops, pickFiles } from '../transfers/files.js';
import { startUpload } from '../transfers/panel.js';
import { button, field, iconButton } from '../ui/controls.js';
import { formDialog } from '../ui/dialogs.js';
import { el, fill, go, href } from '../ui/dom.js';
import { number, size, time } from '../ui/format.js';
import { empty, locked, named } from '../ui/layout.js';
import { fail } from '../ui/messages.js';
import { askToDelete } from './deleting.js';
import { objectButton, shareDialog } from './details.js';
import { Folder } from './folder.js';
import { bucketHeading, listCard } from './frame.js';
import { existingAmong, withoutUnwanted } from './replacing.js';

export async function objectsView(page, bucket, place = '', text = '') {
  const folder = folderOf(place);
  const content = new Folder(bucket, folder, page.signal);
  const no = await refusals(['s3:PutObject', 's3:DeleteObject'], s3Arn(bucket, folder), true);
  const noDelete = no('s3:DeleteObject');
  const nameOf = item => item.key.slice(folder.length);
  const remove = items => askToDelete(bucket, items, list.refresh);
  const ofObject = { remove: item => remove([item]), rename: item => rename(bucket, item, list.refresh) };
  const chosen = selection(items => [
    button('Download', () => downloadAll(bucket, folder, items), { picture: 'download' }),
    button('Delete', () => remove(items), { picture: 'trash', refused: noDelete }),
  ]);
  let order;
  const sorter = (title, by, prefix) => button(title, async () => {
    const next = { by, isDown: order?.by === by ? !order.isDown : !order && by === 'key' };
    // A folder that is too large to sort keeps its list.
    await content.whole(prefix);
    order = by === 'key' && !next.isDown ? undefined : next;
    await list.refresh();
  }, { kind: (order?.by ?? 'key') !== by ? 'sort' : order?.isDown ? 'sort.down' : 'sort.up', ariaLabel: `Sort by ${title.toLowerCase()}` });
  const columnsOf = prefix => [
    ['Choose', item => chosen.box(item, nameOf(item)), 'choose', chosen.boxOfAll(() => content.whole(prefix))],
    ['Name', item => (item.isFolder ? named('folder', nameOf(item), href('objects', bucket, item.key)) : objectButton(bucket, item, nameOf(item), ofObject)),
      'name', sorter('Name', 'key', prefix)],
    ['Size', item => !item.isFolder && size(item.bytes), 'number', sorter('Size', 'bytes', prefix)],
    ['Changed', item => time(item.changed), 'when.extra', sorter('Changed', 'changed', prefix)],
    ['Actions', item => [
      !item.isFolder && iconButton('link', `Share ${nameOf(item)}`, () => shareDialog(bucket, item)),
      iconButton('download', `Download ${nameOf(item)}`, () => downloadAll(bucket, folder, [item])),
      iconButton('trash', `Delete ${nameOf(item)}`, () => remove([item]), { refused: noDelete }),
    ], 'actions.extra'],
  ];
  const list = await listCard('objects', bucket, folder, place.slice(folder.length) + text, prefix => {
    chosen.clear();
    const ifEmpty = el('div', {}, prefix === folder
      ? empty('folder', 'No objects', !no('s3:PutObject') && 'Drop files or folders here to upload them.')
      : empty('search', 'No name has this prefix', el('a.link', { href: href('search', bucket, folder, prefix.slice(folder.length)) },
        'Search for it inside names, in any case and in all folders')));
    async function load(after) {
      const part = order ? { items: await content.whole(prefix, order) } : await content.page(prefix, after);
      // The list must also work without rewind, as during an upgrade.
      const offer = prefix === folder && !after && part.items.length === 0
        && await emptiedOffer(page, bucket, folder).catch(() => null);
      if (offer) fill(ifEmpty, offer);
      return part;
    }
    return { label: 'Objects', noun: 'item', columns: columnsOf(prefix), load, ifEmpty };
  });

  // Above her own folders a user has rights below the path, and yet none in it.
  const noPut = (content.isAboveOwn ? await refusals(['s3:PutObject'], s3Arn(bucket, `${folder}any name`)) : no)('s3:PutObject');
  async function upload(picked) {
    if (noPut) throw new Error(noPut);
    const files = await picked;
    if (files.length === 0) throw new Error('There is no file to upload. S3 does not store empty folders.');
    const wanted = await withoutUnwanted(bucket, folder, files);
    if (wanted.length > 0) await startUpload(bucket, folder, wanted);
  }
  const pick = isFolder => () => pickFiles(isFolder, files => upload(files).catch(fail));
  acceptDrops(list.element, files => upload(files).catch(fail));
  addEventListener('uploaded', event => event.detail === bucket && list.refresh(), { signal: page.signal });
  list.element.append(chosen.bar);
  const limit = content.isAboveOwn ? 'You see only the folders that your key may open.'
    : (noPut || noDelete) && `Your key may not ${[noPut && 'upload', noDelete && 'delete'].filter(Boolean).join(' or ')} here.`;
  return [
    await bucketHeading('objects', bucket, folder, [
      button('New folder', () => newFolder(bucket, folder), { refused: noPut }),
      button('Upload folder', pick(true), { refused: noPut }),
      button('Upload files', pick(false), { kind: 'main', picture: 'upload', refused: noPut }),
    ]),
    limit && locked(limit),
    list.element,
  ];
}

// The ticked items, and a bar with what can be done to them.
export function selection(actionsOf) {
  const items = new Map();
  const bar = el('div.chosen.row');
  let all;
  const draw = () => fill(bar, items.size > 0 && [el('strong.grow', {}, `${number(items.size)} chosen`), actionsOf([...items.values()])]);
  const box = (item, name) => Object.assign(el('input', {
    type: 'checkbox', ariaLabel: `Choose ${name}`, checked: items.has(item.key),
    onchange: () => {
      if (!items.delete(item.key)) items.set(item.key, item);
      all.checked = false;
      draw();
    },
  }), { key: item.key });
  async function chooseAll(load) {
    const found = all.checked ? await load() : [];
    items.clear();
    for (const item of found) items.set(item.key, item);
    for (const one of all.closest('.grid').querySelectorAll('.window .choose input')) one.checked = items.has(one.key);
    draw();
  }
  const boxOfAll = load => all = el('input', {
    type: 'checkbox', ariaLabel: 'Select all',
    onchange: () => chooseAll(load).catch(error => {
      all.checked = false;
      fail(error);
    }),
  });
  const clear = () => {
    items.clear();
    draw();
  };
  return { bar, box, boxOfAll, clear };
}

// S3 cannot rename, so this copies the object and deletes the old one.
function rename(bucket, item, done) {
  const folder = folderOf(item.key);
  formDialog('Rename', field('New name', 'name', { required: true, value: item.key.slice(folder.length), hint: 'The object is copied, so it gets a new date. Older versions keep the old name.' }), {
    action: 'Rename', done,
    work: async ({ name }) => {
      if ((await existingAmong(bucket, [folder + name])).size > 0) throw new Error(`The name ${name} is taken. Choose another one.`);
      await copyObject(bucket, item, folder + name);
      const [error] = await deleteObjects(bucket, [item]);
      if (error) throw Object.assign(error, { message: `The copy was created, but the old object was not deleted. ${error.message}` });
    },
  });
}

function newFolder(bucket, folder) {
  const keyOf = name => `${folder}${name.replace(/\/+$/, '')}/`;
  formDialog('New folder', field('Name', 'name', { required: true }), {
    action: 'Create folder',
    work: ({ name }) => send('PUT', pathOf(bucket, keyOf(name))),
    done: (_, { name }) => go('objects', bucket, keyOf(name)),
  });
}
