// What a migration says about its space, about MinIO's drives, and about the way back to its source.
import { el } from '../ui/dom.js';
import { count, number, size, sum, time } from '../ui/format.js';
import { badge } from '../ui/layout.js';

/** @import { Moved } from './moves.js' */
/** @typedef {{ needed: number, room: number, fits: boolean, fitsWithReclaim: boolean, problem: ?string }} Space */
/** @typedef {Record<'drives' | 'offline' | 'dataShards' | 'parityShards' | 'spare', number>} Drives */
/** @typedef {{ since: string, keys: number, bytes: number, stopped: boolean, waits: ?string, kept: ?number }} Reclaim */

/** Stands for the drives of --import-minio. It has no address and no key, so nothing can be replicated to it. */
export const VOLUME_REMOTE = 'minio-volume';

/** @param {Space} space */
export function spaceFact({ needed, room, fits, fitsWithReclaim }) {
  const verdict = fits ? badge('fits', 'good')
    : fitsWithReclaim ? badge('fits only with reclaim', 'warn') : badge('does not fit', 'bad');
  return [verdict, ` The rest needs up to ${size(needed)}, and the disks have room for ${size(room)}.`];
}

/** @param {Drives} drives */
export const drivesFact = ({ drives, offline, dataShards, parityShards, spare }) => [
  badge(`${drives - offline} of ${drives} online`, spare < 0 ? 'bad' : offline > 0 ? 'warn' : 'good'),
  ` With ${dataShards}+${parityShards}, objects that are not converted yet `,
  spare < 0 ? 'cannot be read.' : spare === 0 ? 'cannot lose a drive.' : `can lose ${count(spare, 'more drive')}.`,
];

/** @param {Moved} moved */
export const wayBackCell = ({ reclaim, ended }) => (reclaim ? [
  badge('closed'), ' ', reclaim.stopped && !ended && [badge('stopped', 'warn'), ' '],
  reclaim.kept ? badge(`${number(reclaim.kept)} kept`, 'warn') : null,
  el('p.hint', {}, `since ${time(reclaim.since)}`),
] : badge('open', 'good'));

/** @param {Moved[]} buckets */
export function reclaimFacts(buckets) {
  const closed = buckets.flatMap(bucket => bucket.reclaim ?? []);
  const open = buckets.length - closed.length;
  /** @param {'keys' | 'bytes'} name */
  const total = name => sum(closed, (/** @type {Reclaim} */ one) => one[name]);
  return [
    ['Way back', [
      open > 0 && `Open for ${count(open, 'bucket')}: the source still has everything up to the cutover. `,
      closed.length > 0 && `Closed for ${count(closed.length, 'bucket')}: the source no longer has all objects.`,
    ]],
    ['Deleted at the source', closed.length > 0 && `${count(total('keys'), 'key')}, ${size(total('bytes'))}`],
  ];
}
