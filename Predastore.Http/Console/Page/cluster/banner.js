// The worst problem, at the top of every page. A status asks all nodes, so only a visible tab reads it, about once a minute.
import { send } from '../api/client.js';
import { mayOpen } from '../api/routes.js';
import { el, fill, href } from '../ui/dom.js';
import { count } from '../ui/format.js';
import { notice } from '../ui/messages.js';
import { causesOf, toneOf } from './problems.js';

/** @import { Status } from './problems.js' */

const REFRESH_MS = 60_000;
// A user who opens another page, or comes back to the tab, gets a status of at most this age.
const FRESH_MS = 15_000;

export const banner = el('div.banner', { role: 'status' });
let askedMs = -Infinity;
let isAsking = false;

/**
 * The Health page reads the status through this, which saves the banner's own request.
 * @type {(signal?: AbortSignal) => Promise<any>}
 */
export async function readStatus(signal) {
  askedMs = performance.now();
  const status = (await send('GET', '/_/status', { signal })).json();
  showWorst(status);
  return status;
}

export async function refreshBanner() {
  if (!mayOpen('health') || document.hidden || isAsking || performance.now() - askedMs < FRESH_MS) return;
  isAsking = true;
  // An old status must not pass for the current one.
  await readStatus().catch(error => show('warn', 'The state of the cluster is unknown.', error.message, 'Show health'));
  isAsking = false;
}

export function watchProblems() {
  setInterval(refreshBanner, REFRESH_MS);
  document.addEventListener('visibilitychange', refreshBanner);
}

/** @param {Status} status */
function showWorst(status) {
  const open = causesOf(status).filter(one => !one.acknowledgedUntil);
  if (open.length === 0) {
    fill(banner);
    return;
  }
  const [{ severity, subject, message, node }] = open;
  const where = node && !message.includes(subject) ? `, on ${subject}` : '';
  show(toneOf(severity), `${severity[0].toUpperCase()}${severity.slice(1)}${where}:`, message,
    open.length > 1 ? `Show ${count(open.length, 'problem')}` : 'Show the problem');
}

/** @type {(tone: string, title: string, text: string, link: string) => void} */
function show(tone, title, text, link) {
  const next = notice(tone, 'bad', el('p.clamped', {}, el('strong', {}, title), ' ', text),
    el('a.link', { href: href('health') }, link));
  // A screen reader would say it again.
  if (next.textContent !== banner.textContent) fill(banner, next);
}
