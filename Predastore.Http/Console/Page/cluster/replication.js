// How far replication is: what goes to each destination, and what comes in.
import { admin } from '../api/client.js';
import { may } from '../api/routes.js';
import { bucketLink } from '../buckets/access.js';
import { button, field } from '../ui/controls.js';
import { dialog, formDialog } from '../ui/dialogs.js';
import { el } from '../ui/dom.js';
import { count, moment, number, size, span } from '../ui/format.js';
import { badge, card, empty, facts, heading, live, table } from '../ui/layout.js';
import { notice, say } from '../ui/messages.js';

/** @typedef {{ class: string, text: string, advice: string }} Fault */
/** @typedef {{ bucket: string, key: string, versionId: string, deletion: boolean, error: ?Fault }} Unsent */
/**
 * @typedef {Record<'versions' | 'mended' | 'left' | 'extra' | 'unverified', number>
 *   & { started: string, ended: ?string, deep: boolean, skipped: ?Record<string, number> }} Comparison
 */
/** @typedef {{ kind: string, bucket: string, key: string, versionId: string, text: string }} Finding */
/**
 * @typedef {'buckets' | 'paused' | 'lagSeconds' | 'waiting' | 'waitingBytes' | 'failed' | 'sent' | 'sentBytes' | 'kept'
 *   | 'degraded' | 'disabled'} Figure
 * @typedef {Record<Figure, number> & {
 *   bucket: ?string, remote: string, target: ?string, state: string, completeUntil: ?string, failures: Unsent[],
 *   error: ?Fault, errorSince: ?string, comparing: ?Comparison, compared: ?Comparison }} Outgoing
 */
/**
 * @typedef {{ bucket: ?string, key: string, source: ?string, site: boolean, buckets: number, completeUntil: ?string,
 *   heard: ?string }} Incoming
 */
/** @typedef {{ role: string, era: number, remote: string, completeUntil: ?string }} Site */

const REFRESH_MS = 3000;
const CARDS_SHOWN = 50;
const ROWS_SHOWN = 200;
const STATES = ['paused', 'blocked', 'failing', 'listing', 'sending', 'current'];
/** @type {Record<string, string>} */
const TONES = { paused: 'warn', blocked: 'bad', failing: 'bad', listing: 'warn' };

/** @param {{ signal: AbortSignal, reload: () => void }} page */
export async function replicationView(page) {
  const { content } = await live(page, REFRESH_MS, async () => {
    /** @type {{ outgoing: Outgoing[], incoming: Incoming[], warnings: string[], site: ?Site }} */
    const { outgoing, incoming, warnings, site } = await admin('replication/status', {}, page.signal);
    /** @param {Outgoing} one */
    const rank = one => (one.bucket === null ? -1 : STATES.indexOf(one.state));
    return [
      warnings.length > 0 && notice('warn', 'bad', warnings.map(warning => el('p', {}, warning))),
      site && siteCard(site),
      outgoing.toSorted((a, b) => rank(a) - rank(b)).slice(0, CARDS_SHOWN).map(one => outgoingCard(one, page.reload)),
      rest(outgoing.length - CARDS_SHOWN, 'status'),
      incoming.length > 0 && card('From other clusters', null,
        table('Incoming replication', INCOMING, incoming.slice(0, ROWS_SHOWN)), rest(incoming.length - ROWS_SHOWN, 'status')),
      !site && outgoing.length + incoming.length === 0 && el('div.card', {}, empty('copy', 'Nothing is replicated',
        'Register a target with s3d admin remote set. Then add a rule in the settings of a bucket.')),
    ];
  });
  return [heading('Replication', { about: 'Replication to other clusters and S3 stores, and its backlog.' }), content];
}

/** @type {(more: number, verb: string) => unknown} */
const rest = (more, verb) => more > 0
  && el('p.hint.padded', {}, `To see ${number(more)} more, run `, el('code', {}, `s3d admin replication ${verb}`));

/** @param {{ bucket: string, key: string, versionId: string }} one */
const objectOf = ({ bucket, key, versionId }) => [`${bucket}/${key}`, el('p.hint', {}, `version ${versionId}`)];

/** @param {Fault} fault */
const reasonOf = fault => [
  el('p', {}, el('strong', {}, fault.class), fault.text && `: ${fault.text}`), el('p.hint', {}, fault.advice),
];

/** @param {Comparison} check */
const figuresOf = ({ deep, versions, mended, left, extra, skipped, unverified }) => [
  `${count(versions, 'version')} compared${deep ? ' with their content' : ''}`, `${number(mended)} sent again`,
  `${count(left, 'difference')} left`, extra > 0 && `${number(extra)} only on the target`,
  skipped && Object.values(skipped).some(Boolean) && `${number(Object.values(skipped).reduce((sum, one) => sum + one))} skipped`,
  unverified > 0 && `${count(unverified, 'non-empty bucket')} not verified`,
].filter(Boolean).join(', ');

/** @param {Site} site */
const siteCard = ({ role, era, remote, completeUntil }) => card('This site', null, el('div.padded', {}, facts([
  ['Role', badge(role, role === 'primary' || role === 'standby' ? 'good' : 'warn')],
  ['Site epoch', number(era)],
  ['Other site', remote],
  ['Recovery point', completeUntil ? `Everything that the primary acknowledged before ${moment(completeUntil)}.`
    : ['There is no recovery point at the moment. To see why, run ', el('code', {}, 's3d admin site status')]],
])));

/** @type {[string, (one: Incoming) => unknown, string?][]} */
const INCOMING = [
  ['Into', ({ bucket, buckets }) => (bucket ? bucketLink(bucket) : count(buckets, 'bucket'))],
  ['From', ({ site, key, source }) => (site ? 'the other site' : `${key}/${source}`)],
  ['Recovery point', ({ completeUntil }) => moment(completeUntil) || 'none yet'],
  ['Last contact', ({ heard }) => moment(heard), 'extra.soft'],
];

/** @type {[string, (one: Unsent) => unknown][]} */
const FAILURES = [
  ['Object', one => [one.deletion && [badge('deletion'), ' '], objectOf(one)]],
  ['Reason', ({ error }) => error && reasonOf(error)],
];

/** @type {[string, (one: Finding) => unknown, string?][]} */
const FINDINGS = [
  ['Object', objectOf],
  ['On the target', ({ kind }) => (kind === 'missing' || kind === 'behind' ? [badge(kind), ' sent again'] : badge(kind, 'warn'))],
  ['Details', ({ text }) => text, 'extra'],
];

/**
 * @param {Outgoing} one
 * @param {() => void} reload
 */
function outgoingCard(one, reload) {
  const { bucket, remote, comparing, compared } = one;
  const title = bucket ? `${bucket} to ${remote}/${one.target}` : `All buckets to the standby site ${remote}`;
  const choice = { bucket, remote };
  /** @param {string} message */
  const done = message => {
    say(message);
    reload();
  };
  /** @type {(label: string, work: () => unknown) => unknown} */
  const action = (label, work) => may(`replication/${label.toLowerCase()}`)
    && button(label, work, { ariaLabel: `${label}: ${title}` });
  const verify = () => formDialog(`Verify ${title}`,
    field('Also compare the content', 'deep', { type: 'checkbox', hint: 'Slower: both sides read every version.' }), {
      action: 'Verify',
      work: (/** @type {{ deep?: string }} */ { deep }) => admin('replication/verify', { ...choice, deep: Boolean(deep) }),
      done: () => done('Verification has started.'),
    });
  const latest = comparing ?? compared;
  return card(title, [
    one.paused > 0 && action('Resume', () => admin('replication/resume', choice).then(() => done('Resumed.'))),
    one.paused < one.buckets && action('Pause', () => admin('replication/pause', choice).then(() => done('Paused.'))),
    action('Verify', verify),
    latest && latest.mended + latest.left + latest.extra > 0 && action('Findings', () => findingsDialog(title, choice)),
  ], el('div.padded.stack', {},
    one.error && notice('bad', 'bad', el('p', {}, `Blocked since ${moment(one.errorSince)}.`), reasonOf(one.error)),
    facts([
      ['State', badge(one.state, TONES[one.state] ?? 'good')],
      ['Buckets', !bucket && `${number(one.buckets)}${one.paused > 0 ? `, ${number(one.paused)} paused` : ''}`],
      ['Recovery point', one.completeUntil ? `Everything acknowledged before ${moment(one.completeUntil)} is replicated.`
        : bucket && 'None yet, because existing versions are still being scanned or migrated.'],
      ['Lag', one.waiting > 0 && span(one.lagSeconds)],
      ['Waiting', one.waiting > 0 ? `${count(one.waiting, 'version')}, ${size(one.waitingBytes)}` : 'Nothing'],
      ['Failed', one.failed > 0 && `${number(one.failed)} of these. They will be retried.`],
      ['Sent', `${count(one.sent, 'version')}, ${size(one.sentBytes)}`],
      ['Declined by the target', one.kept > 0 && count(one.kept, 'deletion')],
      ['Sent without some attributes', one.degraded > 0 && count(one.degraded, 'version')],
      ['Verification', comparing && `Running since ${moment(comparing.started)}: ${figuresOf(comparing)}`],
      ['Last verification', compared && `${moment(compared.ended)}: ${figuresOf(compared)}`],
    ])),
  table(`Failed versions: ${title}`, FAILURES, one.failures));
}

/**
 * @param {string} title
 * @param {{ bucket: ?string, remote: string }} choice
 */
async function findingsDialog(title, choice) {
  /** @type {{ findings: Finding[], counted: number }} */
  const { findings, counted } = await admin('replication/findings', choice);
  const shown = findings.slice(0, ROWS_SHOWN);
  dialog(`Findings: ${title}`, [
    table('Findings', FINDINGS, shown, empty('good', 'No findings')), rest(counted - shown.length, 'findings'),
  ], { kind: 'wide' });
}
