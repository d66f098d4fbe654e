// The rewind actions of the admin API. docs/admin-api.md describes their fields.
import { admin } from './client.js';

/** @typedef {{ keepSeconds: number, locked: boolean }} RewindWindow */
/**
 * @typedef {{ name: string, id: string, account: string, deleted: ?string, window: RewindWindow, inherited: boolean,
 *   pending: ?RewindWindow, pendingAt: ?string, earliest: ?string, versions: number, bytes: number, evicted: ?string,
 *   migrating: boolean, alias: ?string }} RewindBucket
 */
/**
 * @typedef {{ now: string, default: RewindWindow, buckets: RewindBucket[], restores: Restore[], notes: string[] }} RewindStatus
 */
/** @typedef {{ time: string, cause: string, key: string, size: number, principal: string, address: string }} Change */
/**
 * @typedef {{ bucketId: string, at?: string, deleted?: boolean, exact?: boolean, prefix?: string, keys?: string[], to?: string,
 *   allowUnverified?: boolean }} RestoreRequest
 */
/**
 * @typedef {'keys' | 'restored' | 'restoredBytes' | 'overwritten' | 'versions' | 'deleted' | 'skipped' | 'madePrivate'
 *   | 'unverified'} Figure
 * @typedef {Record<Figure, number> & { skippedKeys: string[] }} Counts
 * @typedef {{ request: RestoreRequest, bucket: string, target: string, undeletesBucket: boolean, counts: Counts }} Outcome
 * @typedef {Outcome & { warnings: string[], next: ?string }} Plan
 * @typedef {Outcome & { id: number, state: string, error: ?string, started: string }} Restore
 */

/**
 * The status with all its pages.
 * @type {(filter: { bucket?: string, bucketId?: string, at?: string }, signal?: AbortSignal) => Promise<RewindStatus>}
 */
export const readRewind = async (filter, signal) => {
  const status = await admin('rewind/status', filter, signal);
  for (let page = status; page.next;) {
    page = await admin('rewind/status', { ...filter, after: page.next }, signal);
    status.buckets.push(...page.buckets);
  }
  return status;
};

/**
 * One bucket, and the status around it. The ID tells apart deleted buckets that had the same name.
 * @type {(name: string, id?: string) => Promise<RewindStatus & { bucket: RewindBucket }>}
 */
export const readRewindBucket = async (name, id) => {
  const status = await readRewind(id ? { bucketId: id } : { bucket: name });
  return { ...status, bucket: status.buckets[0] };
};

/** @type {(request: object, signal: AbortSignal) => Promise<{ changes: Change[], next: ?string }>} */
export const readChanges = (request, signal) => admin('rewind/log', request, signal);
