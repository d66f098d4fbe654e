// The items of one folder: a page at a time, or all at once to sort them or choose them all.
import { consoleAsk } from '../api/client.js';
import { listObjects } from '../api/s3.js';
import { number } from '../ui/format.js';

/** @typedef {{ key: string, isFolder?: boolean, bytes?: number, changed?: number }} Item */
/** @typedef {{ by: 'key' | 'bytes' | 'changed', isDown: boolean }} Order */

const WHOLE_MAX = 20_000;

/** @type {(a: string | number, b: string | number) => number} */
const compare = (a, b) => (a < b ? -1 : Number(a > b));

export class Folder {
  /** True if the key may not list this folder, and its items are the folders below it that it may list. */
  isAboveOwn = false;

  /**
   * @param {string} bucket
   * @param {string} path With its last slash; empty for the top of the bucket.
   * @param {AbortSignal} signal
   * @param {string} [realBucket] If the bucket is an alias.
   */
  constructor(bucket, path, signal, realBucket = bucket) {
    this.realBucket = realBucket;
    this.bucket = bucket;
    this.path = path;
    this.signal = signal;
  }

  /**
   * @param {string} prefix The path, and what the user searches for.
   * @param {string} [after]
   * @returns {Promise<{ items: Item[], next?: string }>}
   */
  async page(prefix, after) {
    try {
      const options = { prefix, after, startAfter: undefined, delimiter: '/', signal: this.signal };
      const { items, next } = await listObjects(this.bucket, options);
      // Folders can come first only if one page has everything.
      if (next || after) items.sort((a, b) => compare(a.key, b.key));
      return { items: items.filter(item => item.key !== this.path), next };
    } catch (error) {
      const items = /** @type {{ status?: number }} */ (error).status === 403 ? await this.#own() : [];
      if (items.length === 0) throw error;
      this.isAboveOwn = true;
      return { items: items.filter(item => item.key.startsWith(prefix)) };
    }
  }

  /**
   * @param {string} prefix
   * @param {Order} [order] Without it they come as S3 lists them.
   */
  async whole(prefix, order) {
    const items = [];
    /** @type {string | undefined} */
    let after;
    do {
      const page = await this.page(prefix, after);
      items.push(...page.items);
      after = page.next;
      if (after && items.length >= WHOLE_MAX) {
        throw new Error(
          `There are more than ${number(WHOLE_MAX)} items, and S3 lists them only by name. Search by prefix first.`);
      }
    } while (after);
    return !order ? items : items.sort((a, b) => compare(a.isFolder ? 0 : 1, b.isFolder ? 0 : 1)
      || (order.isDown ? -1 : 1) * compare(a[order.by] ?? a.key, b[order.by] ?? b.key));
  }

  async #own() {
    /** @type {string[]} */
    const own = await consoleAsk('folders', { bucket: this.realBucket });
    const names = own.filter(prefix => prefix.startsWith(this.path) && prefix !== this.path)
      .map(prefix => prefix.slice(this.path.length).replace(/\/.*/s, '/'));
    return [...new Set(names)].sort().map(name => ({ key: this.path + name, isFolder: true }));
  }
}
