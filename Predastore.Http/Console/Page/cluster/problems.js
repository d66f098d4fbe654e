// The problems of the cluster, as the Health page lists them.
import { admin } from '../api/client.js';
import { may, mayOpen } from '../api/routes.js';
import { button, copyCommand, field } from '../ui/controls.js';
import { formDialog } from '../ui/dialogs.js';
import { el, href } from '../ui/dom.js';
import { count, time } from '../ui/format.js';
import { badge, card } from '../ui/layout.js';

/**
 * @typedef {{ code: string, severity: string, subject: string, message: string, command?: string, advice?: string,
 *   node?: ?number, cause?: ?string, since?: ?string, acknowledgedUntil?: ?string }} Problem
 */
/** @typedef {{ health: string, warnings: string[], problems?: ?Problem[] }} Status */

/**
 * The tone and the headline of each severity, the mildest first. They claim nothing that a single problem could contradict.
 * @type {Record<string, [string, string]>}
 */
const SEVERITIES = {
  ok: ['good', 'The cluster is healthy'],
  notice: ['plain', 'The cluster is healthy'],
  warning: ['warn', 'Something needs attention'],
  degraded: ['warn', 'The cluster is degraded'],
  critical: ['bad', 'The state is critical'],
  down: ['bad', 'The cluster is down'],
};

const HOUR_SECONDS = 3600;
const TIMES = Object.entries({ '1 hour': 1, '4 hours': 4, '1 day': 24, '3 days': 72, '7 days': 168, '30 days': 720 })
  .map(([label, hours]) => [String(hours * HOUR_SECONDS), label]);

/** @param {string} severity */
const rankOf = severity => Object.keys(SEVERITIES).indexOf(severity);

/** @param {string} severity */
export const toneOf = severity => (SEVERITIES[severity] ?? SEVERITIES.critical)[0];

/**
 * The worst first. An older node has only warnings, and their severity is known only for all together.
 * @type {(status: Status) => Problem[]}
 */
function problemsOf({ health, warnings, problems }) {
  if (problems) return problems;
  const all = warnings.map(message => ({ code: '', severity: 'warning', subject: '', message }));
  return rankOf(health) > rankOf('warning')
    ? [{ code: '', severity: health, subject: '', message: `${SEVERITIES[health][1]}.` }, ...all]
    : all;
}

/**
 * Without notices, and without effects: a cause is as severe as its worst effect, and is acknowledged in their place.
 * @param {Status} status
 */
export const causesOf = status => problemsOf(status).filter(one => one.severity !== 'notice' && !one.cause);

/** @param {Status} status */
export function headlineOf(status) {
  const real = causesOf(status);
  const worst = real.reduce((most, { severity }) => (rankOf(severity) > rankOf(most) ? severity : most), status.health);
  const known = real.filter(one => one.acknowledgedUntil).length;
  const [tone, title] = SEVERITIES[worst] ?? SEVERITIES.critical;
  const effects = problemsOf(status).filter(one => one.cause).length;
  const about = worst === 'ok' ? 'All nodes and disks are online.'
    : `It has ${count(real.length, 'problem')}${effects > 0 ? `, and ${count(effects, 'related one')}` : ''}.`
      + (known > 0 ? ` Acknowledged: ${known}.` : '');
  return { tone, title, about };
}

/** @type {(status: Status, changed: () => void) => unknown} */
export function problemsCard(status, changed) {
  const problems = problemsOf(status);
  return problems.length > 0 && card('Problems', null, el('ul.problems', {}, problems.map(one => item(one, changed))));
}

/** @type {(problem: Problem, changed: () => void) => HTMLElement} */
function item(problem, changed) {
  const { severity, subject, message, advice, command, code, cause, since, acknowledgedUntil } = problem;
  const details = [code, since && `since ${time(since)}`, cause && `part of ${cause}`].filter(Boolean).join(' · ');
  return el('li.stack.tight', {},
    el('div.row', {},
      badge(severity, toneOf(severity)), subject && el('strong', {}, subject), el('span.hint.grow', {}, details),
      acknowledgedUntil && badge(`acknowledged until ${time(acknowledgedUntil)}`),
      code && !cause && may('problem/acknowledge') && acknowledgeButton(problem, changed)),
    el('p', {}, message),
    code === 'objects-lost' && mayOpen('damage')
      && el('p', {}, el('a.link', { href: href('damage', 'lost') }, 'Show the lost objects')),
    !cause && advice && el('p.soft', {}, advice),
    !cause && command && copyCommand(command));
}

/** @type {(problem: Problem, done: () => void) => HTMLElement} */
function acknowledgeButton({ code, subject, message, acknowledgedUntil }, done) {
  /** @param {{ seconds: string }} values */
  const work = ({ seconds }) => admin('problem/acknowledge', { code, subject, seconds: Number(seconds) });
  const ask = () => formDialog('Acknowledge the problem', [
    el('p', {}, message),
    field('For', 'seconds', {
      choices: TIMES, value: String(24 * HOUR_SECONDS),
      hint: 'Until then it sends no alert and stays off the other pages, unless it gets worse. It still counts for the health.',
    }),
  ], { action: 'Acknowledge', work, done });
  const label = acknowledgedUntil ? 'Take back' : 'Acknowledge';
  return button(label, acknowledgedUntil ? () => work({ seconds: '0' }).then(done) : ask,
    { ariaLabel: `${label}: ${code} of ${subject}` });
}
