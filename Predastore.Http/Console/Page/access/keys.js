// The access keys of a user.
import { session } from '../api/client.js';
import { iam, iamList } from '../api/iam.js';
import { refusals } from '../api/rights.js';
import { of } from '../api/xml.js';
import { button, copyField, field, iconButton } from '../ui/controls.js';
import { confirmDialog, dialog } from '../ui/dialogs.js';
import { el } from '../ui/dom.js';
import { time } from '../ui/format.js';
import { badge, card, empty, guarded, heading, table } from '../ui/layout.js';
import { notice } from '../ui/messages.js';

export const keysOf = UserName => iamList('ListAccessKeys', 'AccessKeyMetadata', { UserName });
export const ownKeysView = async page => [heading('My keys', { about: session.arn }), await keysCard(session.user, session.arn, page.reload)];

/** The choice about what a key or user has created. Without one, the server refuses a deletion that affects others. */
export const createdField = deletes => field('Keys and remotes created with this access', 'Created', {
  choices: [...(deletes ? [['', 'Ask me if others are affected']] : []), ['revoke', 'Disable them too'], ['keep', 'Keep them']],
});

export async function keysCard(UserName, arn, done) {
  const no = await refusals(['iam:ListAccessKeys', 'iam:CreateAccessKey', 'iam:UpdateAccessKey', 'iam:DeleteAccessKey'], arn);

  async function make() {
    const made = await iam('CreateAccessKey', { UserName });
    newKeyDialog(UserName, of(made, 'AccessKeyId'), of(made, 'SecretAccessKey'), done);
  }

  function actionsOf({ AccessKeyId, Status }) {
    const ends = AccessKeyId === session.keys.id ? 'You are signed in with this key, so you lock yourself out.' : 'Programs and links that use it stop working.';
    const set = (next, choice) => iam('UpdateAccessKey', { UserName, AccessKeyId, Status: next, ...choice });
    const switchOff = () => confirmDialog(`Deactivate ${AccessKeyId}?`, ends,
      { action: 'Deactivate', fields: createdField(false), work: choice => set('Inactive', choice), done });
    const remove = () => confirmDialog(`Delete ${AccessKeyId}?`, ends,
      { fields: createdField(true), work: choice => iam('DeleteAccessKey', { UserName, AccessKeyId, ...choice }), done });
    const options = { kind: 'quiet', refused: no('iam:UpdateAccessKey') };
    return [
      Status === 'Active' ? button('Deactivate', switchOff, options) : button('Activate', () => set('Active').then(done), options),
      iconButton('trash', `Delete ${AccessKeyId}`, remove, { refused: no('iam:DeleteAccessKey') }),
    ];
  }

  return card('Access keys', button('New key', make, { refused: no('iam:CreateAccessKey') }), await guarded(no('iam:ListAccessKeys'), async () => table('Keys', [
    ['Key', key => el('div.row', {}, el('code', {}, key.AccessKeyId), key.Status === 'Active' ? badge('active', 'good') : badge('off'))],
    ['Created', key => time(key.CreateDate), 'extra.soft'],
    ['Actions', actionsOf, 'actions'],
  ], await keysOf(UserName), empty('key', 'No keys', 'Programs need a key to send requests.'))));
}

export function newKeyDialog(name, id, secret, done) {
  const { endpoint, region, hasCa } = session;
  dialog('New access key', [
    notice('warn', 'bad', 'Copy the secret now. It cannot be shown again.'),
    el('div.pair', {}, copyField('Access key', id), copyField('Secret key', secret), copyField('Endpoint', endpoint), copyField('Region', region)),
    !name.includes(':') && el('p', {}, 'In this console, the name ', el('strong', {}, name), ' works in place of the access key.'),
    hasCa && el('p', {}, 'Clients must trust the CA of this cluster: ',
      el('a.link', { href: './_/console/ca.pem', download: 'predastore-ca.pem' }, 'download its CA file'), '.'),
    copyField('Shell environment', [
      `export AWS_ACCESS_KEY_ID=${id}`, `export AWS_SECRET_ACCESS_KEY=${secret}`, `export AWS_ENDPOINT_URL=${endpoint}`,
      `export AWS_DEFAULT_REGION=${region}`, ...(hasCa ? ['export AWS_CA_BUNDLE="$PWD/predastore-ca.pem"'] : []),
    ].join('\n')),
  ], { kind: 'wide', onclose: done });
}
