// Splits usage into current, noncurrent and rewind bytes. Noncurrent versions must be counted by listing, so a visit sends a
// bounded number of requests, and the user asks for more. Bytes that are not counted yet are shown as such.
import { admin } from '../api/client.js';
import { button } from '../ui/controls.js';
import { el, fill } from '../ui/dom.js';
import { count, size } from '../ui/format.js';
import { tile } from '../ui/layout.js';
import { fail, notice } from '../ui/messages.js';

/** @typedef {{ name: string, used: { bytes: number, uploadBytes: number }, rewindBytes: number }} Row */

const VERSIONS_PER_VISIT = 100_000;
const REQUESTS_PER_VISIT = 200;

/**
 * @param {Row[]} buckets
 * @param {number} deletedBytes The rewind history of deleted buckets.
 * @param {AbortSignal} signal
 */
export function usageSplit(buckets, deletedBytes, signal) {
  const scans = buckets.map(row => ({
    row, bytes: 0, after: null, isDone: row.used.bytes === 0, current: el('span'), noncurrent: el('span'),
  }));
  /** @typedef {typeof scans[0]} Scan */
  const byName = new Map(scans.map(scan => [scan.row.name, scan]));
  const queue = scans.filter(scan => !scan.isDone);
  const element = el('div.stack');
  /** @param {Scan} scan */
  const currentOf = ({ row, bytes }) => Math.max(0, row.used.bytes - bytes);
  /** @param {(scan: Scan) => number} valueOf */
  const total = valueOf => scans.reduce((sum, scan) => sum + valueOf(scan), 0);

  /** @param {Scan} scan */
  function drawCells(scan) {
    fill(scan.current, !scan.isDone && '≤ ', size(currentOf(scan)));
    fill(scan.noncurrent, !scan.isDone && '≥ ', size(scan.bytes));
  }

  /** @param {boolean} isCounting */
  function draw(isCounting) {
    const isOpen = queue.length > 0;
    fill(element,
      el('div.tiles', { role: 'group', ariaLabel: 'Totals' },
        tile('Current', [isOpen && '≤ ', size(total(currentOf))], 'The latest version of each object'),
        tile('Noncurrent', [isOpen && '≥ ', size(total(scan => scan.bytes))], 'Kept by versioning'),
        tile('Rewind', size(total(scan => scan.row.rewindBytes) + deletedBytes),
          deletedBytes > 0 ? `With ${size(deletedBytes)} of deleted buckets` : 'Not counted in size or quotas'),
        tile('Incomplete uploads', size(total(scan => scan.row.used.uploadBytes)), 'Parts of multipart uploads')),
      isOpen && notice('plain', 'search', `The noncurrent versions of ${count(queue.length, 'bucket')} are not all counted yet. `,
        isCounting ? 'Counting…' : button('Count all', () => run(true), { kind: 'link' })));
  }

  /** @param {boolean} isAll */
  async function run(isAll) {
    let versions = 0;
    try {
      for (let sent = 0; queue.length > 0 && (isAll || (sent < REQUESTS_PER_VISIT && versions < VERSIONS_PER_VISIT)); sent++) {
        draw(true);
        const [scan] = queue;
        const page = await admin('usage/noncurrent', { bucket: scan.row.name, after: scan.after }, signal).catch(error => {
          if (error.status !== 404) throw error;
          return { bytes: 0, scanned: 0, next: null };
        });
        versions += page.scanned;
        drawCells(Object.assign(scan, { bytes: scan.bytes + page.bytes, after: page.next, isDone: !page.next }));
        // The buckets take turns, so that a large one does not hold up the others.
        queue.shift();
        if (!scan.isDone) queue.push(scan);
      }
    } finally {
      draw(false);
    }
  }

  scans.forEach(drawCells);
  run(false).catch(fail);
  /** @type {[string, (row: Row) => unknown, string][]} */
  const columns = [
    ['Current', row => byName.get(row.name)?.current, 'number.extra'],
    ['Noncurrent', row => byName.get(row.name)?.noncurrent, 'number.extra'],
    ['Rewind', row => size(row.rewindBytes), 'number.extra'],
  ];
  return { element, columns };
}
