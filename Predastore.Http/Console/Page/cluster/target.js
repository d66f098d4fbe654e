// The form of a target of events.
import { admin } from '../api/client.js';
import { field } from '../ui/controls.js';
import { formDialog } from '../ui/dialogs.js';
import { el, fill } from '../ui/dom.js';
import { notice } from '../ui/messages.js';

const SECRET = { type: 'password', autocomplete: 'new-password' };
const NEEDED = { required: true };
const MECHANISMS = [['', 'Default'], 'plain', 'scram-sha-256', 'scram-sha-512'];

/** Each kind with an example of its address, and its own fields. */
export const KINDS = {
  webhook: { title: 'Webhook', example: 'https://host/path', fields: [['Signing key', 'signingKey', { ...SECRET, hint: 'With a key, each request is signed with an HMAC.' }]] },
  nats: { title: 'NATS', example: 'nats://host:4222', fields: [['Subject', 'topic', NEEDED]] },
  kafka: { title: 'Kafka', example: 'kafka://host:9092', fields: [['Topic', 'topic', NEEDED], ['SASL mechanism', 'mechanism', { choices: MECHANISMS }]] },
  amqp: { title: 'AMQP', example: 'amqp://host:5672/vhost', fields: [['Routing key', 'topic'], ['Exchange', 'exchange']] },
};

/** `old` is null for a new target. */
export function targetDialog(old, done) {
  const input = (label, name, options) => field(label, name, { value: String(old?.[name] || ''), ...options });
  const own = el('div.stack');
  const draw = kind => fill(own, input('Address', 'address', { ...NEEDED, placeholder: KINDS[kind].example }), KINDS[kind].fields.map(one => input(...one)));
  const choices = Object.entries(KINDS).map(([kind, { title }]) => [kind, title]);
  draw(old?.kind ?? 'webhook');
  formDialog(old ? `Edit ${old.name}` : 'New target', [
    old && notice('warn', 'key', 'The server never shows secrets. Type them again, or they are removed.'),
    el('div.pair', {},
      input('Name', 'name', { ...NEEDED, readOnly: Boolean(old) }), field('Kind', 'kind', { choices, value: old?.kind, onchange: event => draw(event.target.value) })),
    own,
    el('div.pair', {}, input('User', 'user'), input('Password or token', 'secret', SECRET)),
    el('details', {}, el('summary', {}, 'More'), el('div.stack', {},
      input('CA certificate (PEM)', 'ca', { tag: 'textarea', rows: 3 }),
      input('Accounts that may use it', 'accounts', { hint: 'Separate ids with commas. Without any, all accounts may.' }),
      el('div.pair', {}, input('Maximum queue size (bytes)', 'maxBytes', { type: 'number', min: 0 }), input('Maximum queue age (days)', 'maxDays', { type: 'number', min: 0 })))),
    field('Save without a test event', 'skipTest', { type: 'checkbox' }),
  ], { work: values => save(values, old), done });
}

async function save({ skipTest, accounts, maxBytes, maxDays, ...texts }, old) {
  if (!old && (await admin('events/list')).targets.some(({ target }) => target.name === texts.name)) {
    throw new Error(`The target ${texts.name} already exists. Choose another name, or edit that target.`);
  }
  const given = Object.fromEntries(Object.entries(texts).filter(([, text]) => text));
  // The form has no fields for these options, and an edit must not drop them.
  const options = old?.kind !== texts.kind ? {} : {
    batch: old.batch,
    coreNats: old.coreNats,
    ...(given.exchange && { declare: old.declare, dropUnrouted: old.dropUnrouted }),
    ...(given.secret && !given.user && { authScheme: old.authScheme }),
  };
  const limits = { maxBytes: Number(maxBytes), maxDays: Number(maxDays) };
  const target = { ...given, ...options, ...limits, accounts: accounts.match(/[^,\s]+/g) ?? [] };
  return admin('events/set', { target, skipTest: Boolean(skipTest) });
}
