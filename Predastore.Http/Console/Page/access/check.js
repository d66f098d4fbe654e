// Find out whether a user may perform an action, and why.
import { admin, session } from '../api/client.js';
import { iamList } from '../api/iam.js';
import { iamArn, refusals, s3Arn } from '../api/rights.js';
import { field, form, submit } from '../ui/controls.js';
import { el, fill } from '../ui/dom.js';
import { heading } from '../ui/layout.js';
import { notice } from '../ui/messages.js';

const ACTIONS = ['s3:GetObject', 's3:PutObject', 's3:DeleteObject', 's3:DeleteObjectVersion', 's3:ListBucket', 's3:DeleteBucket', 's3:PutBucketPolicy', 'iam:CreateAccessKey'];

export async function checkView(page, user) {
  const no = await refusals(['iam:ListUsers'], iamArn(''), true);
  const users = !no('iam:ListUsers') && (await iamList('ListUsers', 'Users')).map(one => one.UserName);
  const answer = el('div.stack', { ariaLive: 'polite' });
  const fields = el('div.stack', { oninput: () => fill(answer) },
    el('div.pair', {},
      field('User', 'who', users
        ? { choices: [...users, ['', 'Anonymous caller']], value: user }
        : { value: user, hint: 'Leave it empty for an anonymous caller.' }),
      field('Action', 'action', { required: true, suggestions: ACTIONS, placeholder: ACTIONS[0] })),
    field('Resource', 'place', { required: true, placeholder: 'bucket/folder/file.txt', hint: 'A bucket, a bucket and a key, or an ARN.' }),
    el('details', {}, el('summary', {}, 'Request context'),
      field('One per line', 'conditions', { tag: 'textarea', rows: 3, placeholder: 'aws:SourceIp=192.0.2.7' })));
  return [
    heading('Check access', { about: 'Find out whether a user may perform an action, and why.' }),
    el('div.card.padded', {}, form(fields, submit('Check'), async values => fill(answer, await explain(values)))),
    answer,
  ];
}

async function explain({ who, action, place, conditions }) {
  const resource = place.startsWith('arn:') ? place : s3Arn(place.replace(/^s3:\/\//, ''));
  const keys = { 'aws:SecureTransport': 'true', 'aws:CurrentTime': new Date().toISOString().replace(/\.\d+/, '') };
  if (/^s3:ListBucket/i.test(action)) keys['s3:prefix'] = resource.split(/\/(.*)/)[1] ?? '';
  for (const line of conditions.split('\n').filter(one => one.trim())) {
    const [name, value] = line.split(/=(.*)/);
    if (value === undefined) throw new Error(`"${line}" is not a condition. Write it as name=value.`);
    keys[name.trim()] = value.trim();
  }
  const question = { account: session.account, user: who || null, anonymous: !who, action: action.trim(), resource: resource.replace(/^([^/]*)\/$/, '$1'), keys };
  const { allowed, reason, statements, warnings } = await admin('access/explain', question);
  const tone = allowed ? 'good' : 'bad';
  return [
    notice(tone, tone, el('strong', {}, allowed ? 'Allowed' : 'Denied'), el('p', {}, readable(reason))),
    warnings?.map(text => notice('warn', 'bad', text.replace('with --with', 'in the request context, as'))),
    statements.length > 0 && el('div.card.padded.stack.tight', {}, el('h2', {}, 'Result of each statement'), el('ul', {}, statements.map(text => el('li', {}, readable(text))))),
  ];
}

// Writes "user ann" for her ARN.
const readable = text => text.replace(new RegExp(`${iamArn('')}(\\w+)/`, 'g'), '$1 ').replace(/^./, first => first.toUpperCase());
