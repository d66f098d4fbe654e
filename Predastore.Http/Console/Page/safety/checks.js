// Judges each protection from what the server reports. What is unknown is never good. These functions send no requests.
import { wasEvicted } from '../api/rewind.js';
import { windowText } from '../rewind/setting.js';
import { count, moment, size, span, time } from '../ui/format.js';

/** @import { RewindStatus } from '../api/rewind.js' */
/** @import { Outgoing, Site } from '../cluster/replication.js' */
/** @import { Backups } from './backups.js' */
/** @typedef {{ tone: 'good' | 'warn' | 'bad', state: string, text: string, step: string, command?: string }} Check */
/** @typedef {{ levels: { hosts: number }[], hosts: number, hostsSpared: number, disksSpared: ?number }} Redundancy */
/** @typedef {{ voters: number, disksSpared: number, hostsSpared: number }} Raft */
/**
 * @typedef {{ health: string, ring: { parity: number }, raft: Raft, redundancy: ?Redundancy, problems?: ?{ message: string }[],
 *   storages: { id: number, fileSystem: ?string, state: string, unused: boolean }[], startedAs?: string }} Status
 */

const VERIFIED_DAYS_MAX = 31;
const LAG_SECONDS_MAX = 300;
const NAMES_SHOWN = 3;
const VERIFY = 's3d admin backup verify --encryption-key-file master.key';
// The command that adds hosts depends on how the node was started.
/** @type {Record<string, string>} */
const GROW = {
  server: 's3d server DATA_DIR --advertise THIS_HOST',
  'server-cluster': 's3d token DATA_DIR',
  'cluster-file': 's3d grow --help',
};

/** @type {(tone: Check['tone'], state: string, text: string, step: string, command?: string) => Check} */
export const check = (tone, state, text, step, command) => ({ tone, state, text, step, command });

/** @type {(buckets: { name: string }[], total?: number) => string} */
const namesOf = (buckets, total = buckets.length) => buckets.slice(0, NAMES_SHOWN).map(bucket => bucket.name).join(', ')
  + (total > NAMES_SHOWN ? ` and ${total - NAMES_SHOWN} more` : '');

/** @param {Status} status */
export function redundancyCheck({ health, problems, ring, raft, redundancy, storages, startedAs = '' }) {
  if (health !== 'ok' && health !== 'warning') {
    return check(health === 'degraded' ? 'warn' : 'bad', health,
      problems?.[0]?.message ?? 'A node or disk is offline or full, or healing is not finished.',
      'Fix the problems that the Health page lists.');
  }
  if (!redundancy) {
    return check('warn', 'unknown', 'The cluster has not counted what its objects survive yet.',
      'Finish any upgrade, and check again in a few minutes.');
  }
  const disks = Math.min(ring.parity, redundancy.disksSpared ?? ring.parity);
  if (disks < 1) {
    return check('bad', 'none', 'The failure of one disk loses data.',
      'Keep a backup on another machine, and add disks or hosts.', GROW[startedAs]);
  }
  // Objects are unreadable without the metadata, so its replicas limit the result.
  const hosts = Math.min(redundancy.hostsSpared, ...redundancy.levels.map(level => level.hosts), raft.hostsSpared);
  const used = storages.filter(disk => !disk.unused && disk.state !== 'removed');
  const fileSystems = new Set(used.map(disk => disk.fileSystem ?? disk.id)).size;
  if (hosts > 0 && fileSystems >= redundancy.hosts) {
    return check('good', 'redundant', `Every object survives the loss of ${hosts} of ${count(redundancy.hosts, 'host')}.`,
      health === 'ok' ? 'Nothing to do.' : 'Read the warnings on the Health page.');
  }
  if (fileSystems < used.length) {
    return check('bad', 'shared disk', 'Several data directories are on one file system, so they fail together.',
      'Put each data directory on a disk of its own.');
  }
  if (raft.disksSpared < 1) {
    return check('bad', 'one copy', 'Objects have parity, but the failure of one metadata drive stops the store.',
      'Put the metadata directory on RAID 1, or use three or more hosts.', GROW[startedAs]);
  }
  return check('warn', 'disks only',
    `Every object survives the loss of ${count(Math.min(disks, raft.disksSpared), 'disk')}, but not of a host.`,
    'Keep a backup on another machine, or use three or more hosts.', GROW[startedAs]);
}

/**
 * @param {RewindStatus} status
 * @param {{ name: string, used: { bytes: number } }[]} all The existing buckets. The status lacks those without a window.
 * @param {?{ roomBytes: ?number, limitBytes: ?number }} space
 */
export function rewindCheck({ now, default: standard, buckets, notes }, all, space) {
  const kept = buckets.filter(bucket => !bucket.deleted && bucket.window.keepSeconds > 0);
  if (kept.length === 0 && standard.keepSeconds === 0) {
    return check('bad', 'off', 'Without versioning, a deletion or an overwrite is final.',
      'Set a default window on the page “Recently deleted”, or run:', 's3d admin rewind set --default --keep 1d');
  }
  const names = new Set(kept.map(bucket => bucket.name));
  const roomBytes = space?.roomBytes ?? null;
  const room = (roomBytes === null ? 'The room for more history is unknown.' : `${size(roomBytes)} more history fits.`)
    + (space?.limitBytes ? ` Its size is limited to ${size(space.limitBytes)}.` : '');
  /** @type {[{ name: string }[], string, string, string][]} */
  const problems = [
    [buckets.filter(bucket => bucket.pending), 'lock ending', 'The locked window will be unlocked or shortened for',
      'If you did not request this, replace the administrator keys, and set the window again.'],
    [kept.filter(bucket => wasEvicted(bucket, now)), 'shortened', 'History was evicted early, for space, from',
      'The Rewind tab of each bucket shows what is left. Add space, or lock the window.'],
    [all.filter(bucket => !names.has(bucket.name)), 'partly off', 'Rewind is off for',
      'Turn it on in the settings of each bucket that matters.'],
    [kept.filter(bucket => bucket.migrating), 'suspended', 'An import or migration suspends rewind for',
      'Deletions in those buckets are final until it ends, so keep its source.'],
    [all.filter(bucket => names.has(bucket.name) && roomBytes !== null && bucket.used.bytes > roomBytes), 'little room',
      'The history has no room for an overwrite of everything in',
      'Add space. Until then, undo a bulk deletion before new uploads need its space.'],
  ];
  const found = problems.filter(([affected]) => affected.length > 0);
  if (found.length > 0) {
    const [[, state, , step]] = found;
    return check('warn', state, [...found.map(([affected, , text]) => `${text} ${namesOf(affected)}.`), room].join(' '), step);
  }
  const windows = kept.length > 0 ? kept.map(bucket => bucket.window) : [standard];
  const shortest = windows.reduce((a, b) => (b.keepSeconds < a.keepSeconds ? b : a));
  const text = `Every bucket keeps deleted and overwritten objects for ${windowText({ ...shortest, locked: false })}`
    + `${windows.some(window => window.keepSeconds > shortest.keepSeconds) ? ' or more' : ''}. ${room}`;
  if (roomBytes === null) return check('warn', 'unknown', text, 'Check again when all nodes are online.');
  return windows.every(window => window.locked)
    ? check('good', 'locked', text, notes.join(' ') || 'Nothing to do.')
    : check('good', 'on', `${text} Unlocked history is evicted early when writes need its space.`,
      'Lock the window if it must also hold against a stolen administrator key.');
}

/** @type {(backups: Backups, nowMs: number) => Check} */
export function backupCheck({ schedule, snapshots, problem }, nowMs) {
  const { state, lastGood, lastFault } = schedule;
  if (state === 'off') {
    return check('bad', 'not scheduled', 'No backups are scheduled. The cluster does not know about manual backups.',
      "Schedule backups with 's3d admin backup schedule'.");
  }
  const latest = snapshots.find(snapshot => snapshot.verification);
  const verified = latest?.verification === 'intact' || latest?.verification === 'decrypted' ? latest : null;
  const text = (lastGood ? `The last complete backup is from ${time(lastGood)}. ` : 'No scheduled backup is complete yet. ')
    + (verified ? `The last verified backup is snapshot ${verified.number} from ${time(verified.began)}.` : '');
  if (state === 'upgrading') return check('warn', 'waiting', text, 'Finish the upgrade.', 's3d admin upgrade finish');
  if (state === 'paused') {
    return check('bad', 'paused', `${text} The schedule is paused since a restore or rollback.`,
      'Resume it, unless another cluster uses the repository.', 's3d admin backup resume');
  }
  if (state === 'overdue' || lastFault) {
    return check('bad', lastFault ? 'failing' : 'overdue', lastFault ? `${text} The last attempt: ${lastFault}.` : text,
      'Check the repository and the backup job.', 's3d status --verbose');
  }
  if (latest?.verification === 'failed') {
    return check('bad', 'verification failed', `Snapshot ${latest.number} failed its verification on ${time(latest.verified)}.`,
      'Copy all data again, and verify the new snapshot.', 's3d admin backup --copy-all');
  }
  if (schedule.damage) {
    return check('bad', 'damaged', `The backups may not be restorable: ${schedule.damage}.`, 'Check the repository.', VERIFY);
  }
  if (schedule.exposure) {
    return check('bad', 'not separate', `${text} The repository would be lost together with the store: ${schedule.exposure}.`,
      "Schedule backups to another machine or another S3 store, with 's3d admin backup schedule'.");
  }
  if (!lastGood) return check('warn', 'none yet', text, 'Wait for the first backup.', 's3d admin backup status');
  if (problem) return check('warn', 'unreadable', `${text} This node reports: ${problem}.`, 'Check the repository.', VERIFY);
  if (schedule.lacksMigration) {
    return check('warn', 'incomplete', `${text} It lacks migrated objects.`, 'Keep the migration source until the next backup.');
  }
  const step = 'Verify the repository with your own copy of the master key, or with the recovery passphrase.';
  if (!verified) return check('warn', 'not verified', `${text} No snapshot has a recorded verification.`, step, VERIFY);
  if (Math.abs(nowMs - Date.parse(verified.began)) > VERIFIED_DAYS_MAX * 86_400_000) {
    return check('warn', 'verified long ago', text, step, VERIFY);
  }
  return verified.verification === 'decrypted'
    ? check('good', 'verified', text, 'Verify again before that snapshot is pruned, and at least once a month.', VERIFY)
    : check('warn', 'key not tested', `${text} Only its checksums were verified.`, step, VERIFY);
}

/**
 * What a site that is not the primary may lack, however healthy its own nodes are. Empty for other clusters.
 * @param {?Site} [site]
 */
export function standbyText(site) {
  if (site?.role === 'former') return 'The other site has taken over, and this site lacks its writes.';
  if (site?.role !== 'standby') return '';
  return site.completeUntil
    ? `This standby has what the primary acknowledged before ${moment(site.completeUntil)}. Later writes may be missing.`
    : 'This standby has no recovery point, so any data of the primary may be missing.';
}

/**
 * @param {{ outgoing: Outgoing[], warnings: string[], unreplicated?: ?{ count: number, names: string[] } }} report
 * @param {?(Site & { warnings: string[] })} site
 * @param {number} nowMs
 */
export function replicationCheck({ outgoing, warnings, unreplicated }, site, nowMs) {
  const standby = standbyText(site);
  const siteLag = site?.completeUntil ? Math.max(0, nowMs - Date.parse(site.completeUntil)) / 1000 : 0;
  if (site && (site.warnings.length > 0 || !site.completeUntil || siteLag > LAG_SECONDS_MAX)) {
    const point = site.completeUntil ? `The standby is ${span(siteLag)} behind.` : 'The standby has no recovery point.';
    return check('bad', 'needs attention', [standby || point, ...site.warnings].join(' '),
      standby ? 'Check the primary. Fail over only if it is lost.' : 'Check the standby.', 's3d admin site status');
  }
  if (standby) return check('good', 'standby', `${standby} The lag is ${span(siteLag)}.`, 'Nothing to do.');
  if (!site && outgoing.length === 0) {
    return check('warn', 'none', 'Nothing is replicated to another site.',
      'If you must keep serving after the loss of this site, set up a standby site.', 's3d admin site --help');
  }
  const lag = outgoing.reduce((most, one) => Math.max(most, one.lagSeconds), siteLag);
  const buckets = site ? 'all buckets' : count(new Set(outgoing.map(one => one.bucket)).size, 'bucket');
  const left = unreplicated
    ? [`It leaves out all or part of ${namesOf(unreplicated.names.map(name => ({ name })), unreplicated.count)}.`] : [];
  const text = [`Replication covers ${buckets}.`, ...left, `The lag is ${span(lag)}.`, ...warnings].join(' ');
  const step = 'See the cause on the Replication page.';
  const stuck = outgoing.find(one => ['paused', 'blocked', 'failing'].includes(one.state));
  if (stuck) return check('bad', stuck.state, text, step);
  if (lag > LAG_SECONDS_MAX || warnings.length > 0 || outgoing.some(one => one.state === 'listing' || one.disabled > 0)) {
    return check('warn', 'behind', text, step);
  }
  return unreplicated
    ? check('warn', 'partial', text, 'Add a rule to each bucket that matters, or set up a standby site.')
    : check('good', 'current', text, 'Nothing to do.');
}
