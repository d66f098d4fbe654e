// Picks a second of the rewind window. Times are shown in the browser's time zone, and ages go by the server's clock.
import { field, submit } from '../ui/controls.js';
import { el } from '../ui/dom.js';
import { clock, moment } from '../ui/format.js';

/** @import { Incident } from '../api/rewind.js' */

const INCIDENTS_SHOWN = 20;
/** @type {[number, string][]} */
const AGES = [[1, '1 minute'], [10, '10 minutes'], [60, '1 hour'], [360, '6 hours'], [1440, '1 day']];

/** @param {string | number} time */
export const secondOf = time => new Date(time).toISOString().replace(/\.\d+Z$/, 'Z');

/** @param {string} time */
const localText = time => secondOf(Date.parse(time) - new Date(time).getTimezoneOffset() * 60_000).slice(0, -1);

/**
 * @param {{ at: string, earliest?: string, now: string, incidents?: Incident[] }} state
 * @param {(at: string) => void} pick
 */
export function timePicker({ at, earliest, now, incidents = [] }, pick) {
  const jumps = [
    // The start of an incident is known only once it is fully counted.
    ...incidents.filter(incident => incident.undo).slice(0, INCIDENTS_SHOWN)
      .map(({ started, summary }) => [secondOf(started), `${clock(started)}, before ${summary}`]),
    ...AGES.map(([minutes, age]) => [secondOf(Date.parse(now) - minutes * 60_000), `${age} ago`]),
    ...(earliest ? [[secondOf(earliest), `The earliest time, ${moment(earliest)}`]] : []),
  ].filter(([second]) => !earliest || Date.parse(second) >= Date.parse(earliest));
  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    const { jump, time } = made.elements;
    pick(jump.value || secondOf(time.value));
  }
  const made = el('form.picker', { onsubmit },
    field('Point in time', 'time', {
      type: 'datetime-local', step: 1, required: true, value: localText(at), oninput: () => { made.elements.jump.value = ''; },
    }),
    field('Shortcuts', 'jump', {
      choices: [['', 'Choose a time'], ...jumps],
      onchange: () => { made.elements.time.value = localText(made.elements.jump.value || at); },
    }),
    submit('Show', ''));
  return made;
}
