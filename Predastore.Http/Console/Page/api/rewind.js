// The rewind actions of the admin API. docs/reference/admin-api.md describes their fields.
import { admin, consoleAsk } from './client.js';
import { HISTORY, isTeam, may, RESTORING } from './routes.js';

/** @typedef {{ keepSeconds: number, locked: boolean }} RewindWindow */
/**
 * @typedef {{ name: string, id: string, account: string, deleted: ?string, window: RewindWindow, inherited: boolean,
 *   pending: ?RewindWindow, pendingAt: ?string, earliest: ?string, versions: number, bytes: number, evicted: ?string,
 *   migrating: boolean, alias: ?string, mayRestore?: boolean }} RewindBucket
 */
/**
 * @typedef {{ now: string, default: RewindWindow, buckets: RewindBucket[], restores: Restore[], notes: string[],
 *   limited: boolean }} RewindStatus
 */
/**
 * @typedef {{ change: number, time: string, cause: string, key: string, size: number, principal: string, address: string,
 *   evicted: boolean }} Change
 * @typedef {{ id: string, summary: string, kind: string, address: string, prefix: string, started: string, ended: string,
 *   firstChange: number, bytes: number, evicted: number, undoneBy: ?number, warnings: string[], undo: ?RestoreRequest }} Incident
 * @typedef {{ incidents: Incident[], notes: string[], next: ?string }} IncidentList
 */
/**
 * @typedef {{ bucketId: string, at?: string, deleted?: boolean, exact?: boolean, prefix?: string, keys?: string[], to?: string,
 *   beforeChange?: number, incident?: object, keepSettings?: boolean, allowUnverified?: boolean }} RestoreRequest
 */
/**
 * @typedef {'keys' | 'restored' | 'restoredBytes' | 'overwritten' | 'versions' | 'deleted' | 'skipped' | 'madePrivate'
 *   | 'unverified' | 'kept'} Figure
 * @typedef {Record<Figure, number>} Counts
 * @typedef {{ key: string, outcome: string, reason: ?string }} RestoreKey
 * @typedef {{ name: string, value: string, kept: boolean }} BucketSetting
 * @typedef {{ request: RestoreRequest, bucket: string, target: string, undeletesBucket: boolean, counts: Counts }} Outcome
 * @typedef {Outcome & { warnings: string[], next: ?string, keys: ?RestoreKey[], settings: ?BucketSetting[],
 *   undoNote: ?string }} Plan
 * @typedef {Outcome & { id: number, state: string, error: ?string, started: string, undo: ?RestoreRequest,
 *   leftOut: ?RestoreKey[], next: ?string, startedBy: ?string }} Restore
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
  const [bucket] = status.buckets;
  const mayRestore = may(...RESTORING) || (!bucket.deleted && (await teamRights(bucket.name)).mayRestore);
  return { ...status, bucket: { ...bucket, mayRestore } };
};

/** @type {(bucket: string, prefix?: string) => Promise<{ mayRestore: boolean, refusal?: string }>} */
const teamRights = async (bucket, prefix = '') => (isTeam() ? consoleAsk('restore', { bucket, prefix }) : { mayRestore: false });

/** @param {string} bucket */
export const seesHistory = async bucket => may(...HISTORY) || (await teamRights(bucket)).mayRestore;

/**
 * Why a team may not restore a whole folder.
 * @type {(bucket: string, folder: string) => Promise<string | undefined>}
 */
export const folderRefusal = async (bucket, folder) => (may(...RESTORING) ? '' : (await teamRights(bucket, folder)).refusal);

/** @type {(request: object, signal: AbortSignal) => Promise<{ changes: Change[], next: ?string }>} */
export const readChanges = (request, signal) => admin('rewind/log', request, signal);

/** @type {(request: object, signal: AbortSignal) => Promise<IncidentList>} */
export const readIncidents = (request, signal) => admin('rewind/incidents', request, signal);

/**
 * The bucket alias for a time, for any key. Null if the key lacks rewind:Read in the bucket.
 * @type {(bucket: string, at?: string) => Promise<?string>}
 */
export const readAlias = async (bucket, at = new Date().toISOString()) => (await consoleAsk('alias', { bucket, at })).alias;

/** @type {(bucket: RewindBucket, now: string) => boolean} */
export const wasEvicted = ({ evicted, window }, now) => Date.parse(now) - Date.parse(`${evicted}`) < window.keepSeconds * 1000;
