// The targets of events, and what waits for them.
import { admin } from '../api/client.js';
import { may } from '../api/routes.js';
import { addButton, button, field, iconButton } from '../ui/controls.js';
import { confirmDialog, dialog, formDialog } from '../ui/dialogs.js';
import { el } from '../ui/dom.js';
import { count, number, size, time } from '../ui/format.js';
import { badge, card, empty, facts, heading, live, table } from '../ui/layout.js';
import { notice, say } from '../ui/messages.js';
import { KINDS, targetDialog } from './target.js';

const REFRESH_MS = 5000;
const WAITING_SHOWN = 100;
const MANAGING = ['set', 'remove', 'test', 'resend', 'waiting', 'skip'].map(verb => `events/${verb}`);

export async function eventsView(page) {
  const done = ({ message }) => {
    say(message);
    page.reload();
  };
  const { pause, content } = await live(page, REFRESH_MS, async () => {
    const { targets } = await admin('events/list', {}, page.signal);
    return targets.length
      ? targets.map(status => targetCard(status, done))
      : el('div.card', {}, empty('bell', 'No targets yet',
        may('events/set') && 'Add a webhook, or a NATS, Kafka or AMQP server.'));
  });
  const about = 'Targets receive an event when objects change. The notification settings of each bucket select the events.';
  const add = may('events/set') && addButton('New target', () => targetDialog(null, done));
  return [heading('Events', { about, actions: [pause, add] }), content];
}

function targetCard(status, done) {
  const { name, kind, address, topic } = status.target;
  const action = (label, work) => button(label, work, { ariaLabel: `${label}: ${name}` });
  const remove = () => formDialog(`Remove ${name}?`,
    field('Even if events are queued or buckets use it', 'force', { type: 'checkbox', hint: 'Its queued events are then lost.' }),
    { action: 'Remove', isDanger: true, work: ({ force }) => admin('events/remove', { name, force: Boolean(force) }), done });
  const resend = () => formDialog(`Send to ${name} again`,
    field('Also repeat what was delivered since', 'since', { type: 'datetime-local', hint: 'Without a time, only the queued events are sent.' }),
    { action: 'Send', work: ({ since }) => admin('events/resend', { name, since: since ? new Date(since).toISOString() : null }), done });
  return card(name, may(...MANAGING) && [
    action('Test', () => admin('events/test', { name }).then(done)), action('Show queued', () => waitingDialog(name, done)), action('Send again', resend),
    iconButton('pen', `Edit ${name}`, () => targetDialog(status.target, done)), iconButton('trash', `Remove ${name}`, remove),
  ], el('div.padded.stack', {}, status.lastError && notice('bad', 'bad', `The last attempt failed: ${status.lastError}`), facts([
    ['State', status.lastError ? badge('failing', 'bad') : badge('working', 'good')],
    [KINDS[kind].title, [address, topic].filter(Boolean).join(' · ')],
    ['ARN', el('code', {}, status.arn)],
    ['Waiting', count(status.waiting, 'event') + (status.oldest ? `, ${size(status.waitingBytes)}, since ${time(status.oldest)}` : '')],
    ['Sent', count(status.sent, 'event') + (status.lastSent ? `, the last on ${time(status.lastSent)}` : '')],
    ['Failed attempts', number(status.failed)],
    ['Dropped', status.dropped > 0 && badge(count(status.dropped, 'event'), 'bad')],
  ])));
}

async function waitingDialog(name, done) {
  const { events } = await admin('events/waiting', { name, limit: WAITING_SHOWN });
  const skip = through => confirmDialog(`Drop the events up to number ${through}?`, `${name} will never receive them.`, {
    action: 'Drop', work: () => admin('events/skip', { name, through }),
    done: answer => {
      box.close();
      done(answer);
    },
  });
  const box = dialog(`The oldest queued events for ${name}`, table('Queued events', [
    ['Number', event => event.number], ['Time', event => time(event.time), 'extra.soft'], ['Event', event => event.name, 'extra'],
    ['Object', event => `${event.bucket}/${event.key}`],
    ['Actions', event => iconButton('trash', `Drop up to number ${event.number}`, () => skip(event.number)), 'actions'],
  ], events, empty('good', 'No queued events')), { kind: 'wide' });
}
