// Asks before an upload or a new name replaces an object.
import { listObjects } from '../api/s3.js';
import { button } from '../ui/controls.js';
import { dialog } from '../ui/dialogs.js';
import { el } from '../ui/dom.js';
import { count } from '../ui/format.js';

const NAMES_SHOWN = 5;
const SPARE_PAGES = 20;

/**
 * Those of some keys that have an object. Each page of the listing begins just before the next key that is not decided yet.
 * @param {string} bucket
 * @param {string[]} keys
 */
export async function existingAmong(bucket, keys) {
  const found = new Set();
  let left = keys.toSorted();
  const [first, last] = [[...left[0]], [...left[left.length - 1]]];
  const differs = first.findIndex((letter, at) => letter !== last[at]);
  const prefix = (differs < 0 ? first : first.slice(0, differs)).join('');
  let seen = '';
  for (let pages = 0; left.length > 0 && pages < keys.length + SPARE_PAGES; pages++) {
    const before = [...left[0]].slice(0, -1).join('');
    const startAfter = (before > seen ? before : seen) || undefined;
    const options = { prefix, startAfter, after: undefined, delimiter: undefined, signal: undefined };
    const { items, next } = await listObjects(bucket, options);
    const listed = new Set(items.map(item => item.key));
    for (const key of left) if (listed.has(key)) found.add(key);
    seen = items.at(-1)?.key ?? seen;
    left = next ? left.filter(key => key > seen) : [];
  }
  return found;
}

/**
 * Returns the files that the user still wants to upload.
 * @template {{ name: string }} File
 * @param {string} bucket
 * @param {string} folder
 * @param {File[]} files
 * @returns {Promise<File[]>}
 */
export async function withoutUnwanted(bucket, folder, files) {
  // A key that may only write cannot find out.
  const there = await existingAmong(bucket, files.map(({ name }) => folder + name))
    .catch(error => (error.status === 403 ? new Set() : Promise.reject(error)));
  const fresh = files.filter(({ name }) => !there.has(folder + name));
  if (there.size === 0) return files;
  return new Promise(resolve => {
    /** @type {(label: string, wanted: File[], kind?: string) => HTMLElement} */
    const choice = (label, wanted, kind = '') => button(label, () => {
      resolve(wanted);
      shown.close();
    }, { kind });
    const names = [...there].slice(0, NAMES_SHOWN).map(key => el('li', {}, key.slice(folder.length)));
    const shown = dialog(`Replace ${count(there.size, 'file')}?`, [
      el('p', {}, 'These names are taken. You can undo this only if the bucket has versioning enabled.'),
      el('ul', {}, names, there.size > NAMES_SHOWN && el('li', {}, `and ${there.size - NAMES_SHOWN} more`)),
      el('div.buttons', {}, choice('Cancel', []),
        fresh.length > 0 && choice('Skip these', fresh), choice('Replace', files, 'danger')),
    ]);
    shown.addEventListener('close', () => resolve([]));
  });
}
