// Bursts of changes, each with a button that undoes it.
import { readIncidents, readRewindBucket, seesHistory } from '../api/rewind.js';
import { HISTORY, may } from '../api/routes.js';
import { button } from '../ui/controls.js';
import { withProgress } from '../ui/dialogs.js';
import { el, fill, href } from '../ui/dom.js';
import { moment, number, size, span } from '../ui/format.js';
import { badge, card, empty } from '../ui/layout.js';
import { notice } from '../ui/messages.js';
import { askToRestoreBucket, evictionNotice } from './frame.js';
import { secondOf } from './picker.js';
import { restore } from './restore.js';

/** @import { Incident, IncidentList, RewindBucket } from '../api/rewind.js' */
/** @typedef {{ signal: AbortSignal, reload: () => void }} Page */

const SHOWN_STEP = 20;
const OFFERED_MAX = 3;

/** @param {Incident} incident */
const titleOf = ({ summary }) => summary[0].toUpperCase() + summary.slice(1);

/** @type {(page: Page, bucket: RewindBucket, id: string) => Promise<void>} */
async function undo(page, bucket, id) {
  // The list may have seen only a part of the incident, and the client may have continued since.
  /** @type {Incident} */
  const whole = await withProgress('Counting', async (/** @type {Function} */ tell, /** @type {AbortSignal} */ signal) => {
    let list = await readIncidents({ bucketId: bucket.id, id }, signal);
    while (list.next) {
      tell(list.incidents.map(titleOf).join() || 'Reading the history…');
      list = await readIncidents({ bucketId: bucket.id, id, after: list.next }, signal);
    }
    return list.incidents[0];
  });
  if (!whole.undo) throw new Error('The start of this incident was not found.');
  const context = [
    el('p', {}, 'This undoes: ', el('strong', {}, titleOf(whole))), whole.warnings.map(text => notice('warn', 'bad', text)),
  ];
  if (bucket.deleted) askToRestoreBucket(bucket, page.reload, whole.undo, context);
  else await restore([whole.undo], page.reload, context);
}

/** @type {(page: Page, bucket: RewindBucket, incidents: Incident[]) => HTMLElement} */
const listOf = (page, bucket, incidents) => el('ul.incidents', { ariaLabel: 'Incidents' }, incidents.map((incident, index) => {
  const { id, started, ended, bytes, address, evicted, undoneBy, prefix } = incident;
  const seconds = (Date.parse(ended) - Date.parse(started)) / 1000;
  const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  const details = [moment(started), seconds >= 1 && `lasted ${span(seconds)}`, size(bytes), address && `from ${address}`];
  const before = href('rewind', bucket.name, folder, '', bucket.id, secondOf(started));
  const isBrowsable = incident.undo && Date.parse(started) >= Date.parse(`${bucket.earliest}`);
  return el('li', {},
    el('div.grow', {},
      el('strong', {}, titleOf(incident)), ' ',
      undoneBy && badge('undone', 'good'), evicted > 0 && badge(`${number(evicted)} evicted`, 'bad'),
      el('p.hint', {}, details.filter(Boolean).join(' · '),
        isBrowsable && [' · ', el('a.link', { href: before }, 'Browse before')])),
    bucket.mayRestore && button(undoneBy ? 'Undo again' : 'Undo', () => undo(page, bucket, id),
      { kind: index === 0 && !undoneBy ? 'main' : '', picture: 'restore', ariaDescription: incident.summary }));
}));

/** @type {(page: Page, bucket: RewindBucket, folder: string, first: IncidentList) => HTMLElement} */
export function incidentCard(page, bucket, folder, first) {
  const rows = el('div');
  let list = first;
  let shown = SHOWN_STEP;
  async function more() {
    shown += SHOWN_STEP;
    if (list.next && list.incidents.length < shown) {
      const older = await readIncidents({ bucketId: bucket.id, prefix: folder, after: list.next }, page.signal);
      const incidents = [...list.incidents.filter(incident => incident.undo), ...older.incidents];
      list = { ...older, incidents: incidents.sort((a, b) => b.firstChange - a.firstChange) };
    }
    draw();
  }
  function draw() {
    const { incidents, next, notes } = list;
    fill(rows,
      incidents.length > 0 ? listOf(page, bucket, incidents.slice(0, shown))
        : empty('restore', next ? 'No incident among the latest changes' : 'The history has no deletion or overwrite'),
      !next && incidents.some(incident => !incident.undo) && notice('warn', 'bad', notes.at(-1)),
      (next || incidents.length > shown) && el('div.padded', {}, button('Show older incidents', more)));
  }
  draw();
  return card(folder ? `What happened in ${folder}` : 'What happened',
    el('a.link', { href: href('changes', bucket.name, folder, '', bucket.id) }, 'Show single changes'), rows);
}

/**
 * What a folder without objects shows. Null if the key sees no deletion in its history.
 * @type {(page: Page, name: string, folder: string) => Promise<?HTMLElement>}
 */
export async function emptiedOffer(page, name, folder) {
  if (!await seesHistory(name)) return null;
  const { bucket, buckets, now } = await readRewindBucket(name);
  const { incidents, next } = await readIncidents({ bucketId: bucket.id, prefix: folder }, page.signal);
  const all = incidents.filter(incident => incident.kind === 'deleted');
  const deletions = all.filter(incident => !incident.undoneBy);
  const former = may(...HISTORY) && buckets.find(one => one.deleted && one.versions > 0);
  const evicted = evictionNotice(bucket, now);
  if (all.length === 0 && !next && !former && !evicted) return null;
  return el('div.emptied.stack.tight', {},
    empty('restore', `This ${folder ? 'folder' : 'bucket'} ${all.length > 0 ? 'was emptied' : 'has no objects'}`,
      deletions.length > 0 && bucket.mayRestore && 'Undo shows a preview before it changes anything.'),
    deletions.length > 0 && el('div.card', {}, listOf(page, bucket, deletions.slice(0, OFFERED_MAX))),
    evicted,
    former && notice('plain', 'restore', `A bucket with this name was deleted on ${moment(former.deleted)}. `,
      el('a.link', { href: href('rewind', name, '', '', former.id) }, 'Restore its objects')),
    el('p.hint', {}, deletions.length > 1 && `There were ${number(deletions.length)} separate deletions. `,
      el('a.link', { href: href('undelete', name, folder) }, 'Show all deleted objects')));
}
