// The targets that problems are sent to.
import { admin } from '../api/client.js';
import { may } from '../api/routes.js';
import { addButton, button, field, iconButton } from '../ui/controls.js';
import { confirmDialog, formDialog } from '../ui/dialogs.js';
import { el, fill } from '../ui/dom.js';
import { time } from '../ui/format.js';
import { badge, empty, heading, named, table } from '../ui/layout.js';
import { say } from '../ui/messages.js';

/** @typedef {{ name: string, kind: string, address: ?string, to: ?string[], eventTarget: ?string, severity: ?string }} Target */
/** @typedef {{ target: Target, lastSent: ?string, lastError: ?string }} TargetStatus */
/** @typedef {(result: { message: string }) => void} Done */

const SECRET = { type: 'password', autocomplete: 'new-password' };
const SEVERITIES = [
  ['', 'All problems'], ['warning', 'Warnings and worse'], ['degraded', 'Degraded and worse'], ['critical', 'Critical and down'],
  ['down', 'Only an outage'],
];

/** @type {(placeholder: string, hint?: string) => HTMLElement} */
const address = (placeholder, hint) => field('Address', 'address', { required: true, placeholder, hint });
const login = () => el('div.pair', {}, field('User', 'user'), field('Password or token', 'secret', SECRET));
const severity = () => field('Send', 'severity', { choices: SEVERITIES });

/** @type {Record<string, { title: string, fields: () => unknown[] }>} */
const KINDS = {
  chat: {
    title: 'Chat',
    fields: () => [address('https://host/hooks/…', 'An incoming webhook of Slack, or of a chat with its format.'), severity()],
  },
  mail: {
    title: 'Mail',
    fields: () => [
      address('smtp://mail.example.com:587'),
      field('To', 'to', { required: true, hint: 'Separate several recipients with commas.' }),
      field('From', 'from', { hint: 'Default: the first recipient.' }), login(), severity(),
    ],
  },
  webhook: {
    title: 'Webhook',
    fields: () => [address('https://host/path'), login(), field('Signing key', 'signingKey', SECRET), severity()],
  },
  events: { title: 'Event target', fields: () => [field('Event target', 'eventTarget', { required: true }), severity()] },
  heartbeat: {
    title: 'Heartbeat',
    fields: () => [address('https://host/path', 'It is requested every minute while the store works. Its silence is the alert.')],
  },
};

/** @param {{ signal: AbortSignal, reload: () => void }} page */
export async function alertsView({ signal, reload }) {
  /** @type {{ targets: TargetStatus[] }} */
  const { targets } = await admin('alert/list', {}, signal);
  /** @type {Done} */
  const done = ({ message }) => {
    say(message);
    reload();
  };
  return [
    heading('Alerts', {
      about: 'The store sends each problem, and its end, to these targets.',
      actions: may('alert/add') && addButton('New target', () => addDialog(done)),
    }),
    el('div.card', {}, table('Alert targets', columnsOf(done), targets,
      empty('bell', 'The store alerts nobody', 'Without a target, a failed disk shows only in the status and the metrics.'))),
  ];
}

/** @type {(done: Done) => [string, (status: TargetStatus) => unknown, string?][]} */
const columnsOf = done => [
  ['Target', ({ target, lastError }) => [
    el('div.row', {}, named('bell', target.name), lastError && badge('failing', 'bad')),
    el('p.hint', {}, [KINDS[target.kind]?.title ?? target.kind, target.address, target.to?.join(', '), target.eventTarget]
      .filter(Boolean).join(' · ')),
    lastError && el('p', {}, lastError),
  ]],
  ['Gets', ({ target }) => target.kind !== 'heartbeat'
    && (SEVERITIES.find(([word]) => word === target.severity) ?? SEVERITIES[0])[1], 'extra'],
  ['Last alert', ({ target, lastSent }) => target.kind !== 'heartbeat' && (time(lastSent) || 'none in 30 days'), 'extra.soft'],
  ['Actions', ({ target: { name } }) => [
    may('alert/test')
      && button('Test', () => admin('alert/test', { name }).then(done), { kind: 'quiet', ariaLabel: `Test: ${name}` }),
    may('alert/remove') && iconButton('trash', `Remove ${name}`, () => confirmDialog(
      `Remove ${name}?`, 'It gets no more alerts.', { action: 'Remove', work: () => admin('alert/remove', { name }), done })),
  ], 'actions'],
];

/** @param {Done} done */
function addDialog(done) {
  const own = el('div.stack');
  /** @param {string} kind */
  const draw = kind => fill(own, KINDS[kind].fields(), kind !== 'events' && el('details', {},
    el('summary', {}, 'More'), field('CA certificate (PEM)', 'ca', { tag: 'textarea', rows: 3 })));
  draw('chat');
  formDialog('New alert target', [
    el('div.pair', {}, field('Name', 'name', { required: true }), field('Kind', 'kind', {
      choices: Object.entries(KINDS).map(([kind, { title }]) => [kind, title]),
      onchange: (/** @type {{ target: HTMLSelectElement }} */ event) => draw(event.target.value),
    })),
    own, field('Save without a test message', 'skipTest', { type: 'checkbox' }),
  ], { work: save, done });
}

/** @param {Record<string, string>} values */
async function save({ skipTest, to, ...texts }) {
  // The server would replace it without a word.
  /** @type {{ targets: TargetStatus[] }} */
  const { targets } = await admin('alert/list');
  if (targets.some(({ target }) => target.name === texts.name)) {
    throw new Error(`The target ${texts.name} already exists. Choose another name, or remove that target first.`);
  }
  const target = { ...Object.fromEntries(Object.entries(texts).filter(([, text]) => text)), to: to?.match(/[^,\s]+/g) };
  return admin('alert/add', { target, skipTest: Boolean(skipTest) });
}
