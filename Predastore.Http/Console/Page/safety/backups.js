// The backup schedule, and the snapshots in its repository.
import { admin } from '../api/client.js';
import { button, copyField } from '../ui/controls.js';
import { el } from '../ui/dom.js';
import { number, size, span, time } from '../ui/format.js';
import { badge, card, empty, facts, heading, table } from '../ui/layout.js';
import { checkCard } from './card.js';
import { backupCheck } from './checks.js';

/**
 * @typedef {{ repository: ?string, state: string, everySeconds: ?number, lastGood: ?string, due: ?string, lastFault: ?string,
 *   lacksMigration: boolean, damage: ?string, exposure: ?string }} Schedule
 * @typedef {{ number: number, began: string, dataBytes: number, complete: boolean, verification: ?string,
 *   verified: ?string }} Snapshot
 * @typedef {{ schedule: Schedule, snapshots: Snapshot[], total: number, problem: ?string }} Backups
 */

const EXAMPLE = 's3d admin backup schedule --repository /mnt/backups/store --keep-daily 7 --keep-monthly 12 --data-dir DIR';
/** @type {Record<string, string>} */
const TONES = { intact: 'good', decrypted: 'good', failed: 'bad' };
/** @type {[string, (snapshot: Snapshot) => unknown, string?][]} */
const COLUMNS = [
  ['Snapshot', snapshot => [el('strong', {}, snapshot.number), ' ', !snapshot.complete && badge('incomplete', 'warn')]],
  ['As of', ({ began }) => time(began)],
  ['Verification', ({ verification }) => (verification ? badge(verification, TONES[verification]) : badge('none'))],
  ['Verified', ({ verified }) => time(verified), 'extra.soft'],
  ['Data', ({ dataBytes }) => size(dataBytes), 'number.extra'],
];

/** @type {(signal: AbortSignal) => Promise<Backups>} */
export async function readBackups(signal) {
  const [schedule, list] = await Promise.all([admin('backup/status', {}, signal), admin('backup/snapshots', {}, signal)]);
  return { schedule, ...list };
}

/** @param {{ signal: AbortSignal, reload: () => void }} page */
export async function backupsView({ signal, reload }) {
  const backups = await readBackups(signal);
  return [
    heading('Backups', {
      about: 'A backup has all objects, users and settings. To restore it, you need the master key or the recovery passphrase.',
      actions: button('Refresh', reload, { picture: 'refresh' }),
    }),
    checkCard('Status', backupCheck(backups, Date.now())),
    backups.schedule.repository ? [scheduleCard(backups.schedule), snapshotCard(backups)] : setupCard(),
  ];
}

const setupCard = () => card('Set up backups', null, el('div.padded.stack', {},
  copyField('Command that saves the master key first', 's3d admin master-key export --out FILE --data-dir DIR'),
  copyField('Command for daily backups', EXAMPLE),
  el('p.hint', {}, 'Run it on a host, with a data directory or ', el('code', {}, '--encryption-key-file'),
    '. Put the repository on another machine: a mounted directory, or a bucket of another S3 store.'),
  copyField('Command for a single backup', 's3d admin backup --repository /mnt/backups/store')));

/** @param {Schedule} schedule */
const scheduleCard = ({ repository, state, everySeconds, lastGood, due }) => card('Schedule', null, el('div.padded', {}, facts([
  ['Repository', repository],
  ['Interval', span(everySeconds)],
  ['Last complete backup', time(lastGood) || 'None yet'],
  ['Next backup', (state === 'on' || state === 'overdue') && time(due)],
])));

/** @param {Backups} backups */
const snapshotCard = ({ snapshots, total, problem }) => card('Snapshots', null,
  table('Snapshots', COLUMNS, snapshots, empty('archive', problem ? 'The repository cannot be read' : 'No snapshots', problem)),
  total > snapshots.length
    && el('p.hint.padded', {}, `To see all ${number(total)}, run `, el('code', {}, 's3d admin backup list')));
