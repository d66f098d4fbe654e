// What compression saves in the whole store.
import { el } from '../ui/dom.js';
import { size } from '../ui/format.js';
import { tile } from '../ui/layout.js';

/** @param {{ logicalBytes: number, storedBytes: number, savedBytes: number }} store */
export function savingTiles({ logicalBytes, storedBytes, savedBytes }) {
  const saved = Math.max(0, savedBytes);
  return el('div.tiles', { role: 'group', ariaLabel: 'Compression' },
    tile('Logical size', size(logicalBytes), 'With the history. Copies count once'),
    tile('Stored size', size(storedBytes), 'After compression, without parity'),
    tile('Saved by compression', size(saved), `${Math.floor(100 * saved / logicalBytes)}% of the logical size`));
}
