// The problems of the cluster, as the Health page lists them.
import { badge, card } from '../ui/layout.js';
import { copyCommand } from '../ui/controls.js';
import { el } from '../ui/dom.js';
import { count, time } from '../ui/format.js';

/**
 * @typedef {{ code: string, severity: string, subject: string, message: string, command?: string, advice?: string,
 *   cause?: ?string, since?: ?string, acknowledgedUntil?: ?string }} Problem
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

/** @param {string} severity */
const rankOf = severity => Object.keys(SEVERITIES).indexOf(severity);

/** @param {string} severity */
export const toneOf = severity => (SEVERITIES[severity] ?? SEVERITIES.critical)[0];

/**
 * The worst first. An older node has only warnings, and their severity is known only for all together.
 * @type {(status: Status) => Problem[]}
 */
export function problemsOf({ health, warnings, problems }) {
  if (problems) return problems;
  const all = warnings.map(message => ({ code: '', severity: 'warning', subject: '', message }));
  return rankOf(health) > rankOf('warning')
    ? [{ code: '', severity: health, subject: '', message: `${SEVERITIES[health][1]}.` }, ...all]
    : all;
}

/** @param {Status} status */
export function headlineOf(status) {
  const real = problemsOf(status).filter(one => one.severity !== 'notice');
  const worst = real.reduce((most, { severity }) => (rankOf(severity) > rankOf(most) ? severity : most), status.health);
  const known = real.filter(one => one.acknowledgedUntil).length;
  const [tone, title] = SEVERITIES[worst] ?? SEVERITIES.critical;
  const about = worst === 'ok' ? 'All nodes and disks are online.'
    : `It has ${count(real.length, 'problem')}${known > 0 ? `, ${known} acknowledged` : ''}.`;
  return { tone, title, about };
}

/** @param {Status} status */
export function problemsCard(status) {
  const problems = problemsOf(status);
  return problems.length > 0 && card('Problems', null, el('ul.problems', {}, problems.map(item)));
}

/** @param {Problem} problem */
function item(problem) {
  const { severity, subject, message, advice, command, code, cause, since, acknowledgedUntil } = problem;
  const details = [code, since && `since ${time(since)}`, cause && `follows from ${cause}`].filter(Boolean).join(' · ');
  return el('li.stack.tight', {},
    el('div.row', {},
      badge(severity, toneOf(severity)), subject && el('strong', {}, subject), el('span.hint.grow', {}, details),
      acknowledgedUntil && badge(`acknowledged until ${time(acknowledgedUntil)}`)),
    el('p', {}, message),
    !cause && advice && el('p.soft', {}, advice),
    !cause && command && copyCommand(command));
}
