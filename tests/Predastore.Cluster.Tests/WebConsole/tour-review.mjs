// Access reviews, sign-in by name and in a second tab, the search inside names, and what the settings claim.
import assert from 'node:assert/strict';
import {
  audit, click, context, dialog, enter, escape, follow, honourPublicAcls, page, role, s3, see, signIn, visit,
} from './browser.mjs';

const row = name => page.getByRole('row', { name });
const cells = async name => (await row(name).getByRole('cell').allInnerTexts()).slice(1, 6);
const isListing = url => url.searchParams.has('continuation-token');
let secret;

/** Uploads empty objects, from the page. */
const plant = (bucket, keys) => page.evaluate(async ([name, all]) => {
  const { send } = await import('/_/console/api/client.js');
  const work = async () => {
    while (all.length > 0) await send('PUT', `/${name}/${all.pop()}`);
  };
  await Promise.all(Array.from({ length: 6 }, work));
}, [bucket, keys]);

export default {
  async 'one form adds a user, and the bucket shows who can use it'() {
    await s3('PUT', '/ledger');
    await s3('PUT', '/ledger', {
      query: { policy: '' },
      body: JSON.stringify({
        Statement: {
          Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource: 'arn:aws:s3:::ledger/public/*',
          Condition: { IpAddress: { 'aws:SourceIp': '192.0.2.0/24' } },
        },
      }),
    });
    await visit('users');
    await click('New user');
    await enter({ Name: 'bea', Group: ['staff'], Bucket: 'ledger/2026', Access: ['MayWrite'] });
    await audit('new-user');
    await click('Add user');
    secret = await role('textbox', 'Secret key').inputValue();
    await escape();
    await role('heading', 'bea').waitFor();
    assert.deepEqual(await cells(/^photos/), ['yes', 'yes', 'no', 'no', 'no']);
    await audit('user-permissions');
    await follow('ledger');
    await see('Who can use this bucket?');
    assert.deepEqual(await cells(/^Anyone/), ['no', 'depends', 'no', 'no', 'no']);
    assert.deepEqual(await cells(/^bea/), ['only 2026/*', '2026/*; otherwise depends', 'only 2026/*', 'only 2026/*', 'no']);
    await audit('who-can-use');
    await click('Why? bea');
    await see('read on ledger/public/*, if IpAddress aws:sourceip 192.0.2.0/24', dialog);
    await audit('who-can-use-why');
    await escape();
  },

  async 'the settings tell the truth about encryption and other origins'() {
    await visit('settings/ledger');
    await see('always on', role('region', 'Encryption'));
    const claimsOpen = /pages of every origin may use it/.test(await role('region', 'CORS').innerText());
    const { endpoint } = await page.evaluate(async () => (await import('/_/console/api/client.js')).session);
    const answer = await fetch(`${endpoint}/ledger/none`, { headers: { origin: 'https://other.example' } });
    assert.equal(claimsOpen, answer.headers.has('access-control-allow-origin'));
    await audit('settings-defaults');
  },

  async 'a bucket with more than one page of objects is private, until its last object is public'() {
    await plant('ledger', [
      ...Array.from({ length: 1001 }, (_, number) => `2025/scan-${number}`), '2025/May-Invoice.pdf', '2026/q1/old-invoice.pdf',
    ]);
    await honourPublicAcls();
    await s3('DELETE', '/ledger', { query: { policy: '' } });
    await visit('buckets');
    await see(/^private$/, row('ledger'));
    await s3('PUT', '/ledger/last', { headers: { 'x-amz-acl': 'public-read' } });
    await click('Why ledger is private');
    await see('Object ACL of last: READ for anonymous callers.', dialog);
    await escape();
    await see(/^public$/, row('ledger'));
  },

  async 'the search finds text inside names, stops, and says how far it has looked'() {
    await visit('objects/ledger');
    await page.route(isListing, () => {}, { times: 1 });
    await enter({ 'Search by prefix': 'invoice' }, page);
    await follow('Search for it inside names, in any case and in all folders');
    await see('Searching: 1,000 names so far');
    await click('Stop');
    await see('1 found. Read 1,000 names, up to 2025/scan-997. Later names were not searched.');
    await audit('search-stopped');
    await click('Continue');
    await see('2 found. Searched all 1,004 names.');
    await audit('search');
    await follow('2025/May-Invoice.pdf');
    await role('button', 'May-Invoice.pdf').waitFor();
    await visit('search/ledger//SCAN');
    await see('1,000 found. Read 1,001 names, up to 2025/scan-998.');
  },

  async 'a user signs in by name, once for all tabs, and searches only her folder'() {
    await click('Sign out');
    await enter({ 'User name or access key': 'bea', 'Secret key': 'not-her-secret' }, page);
    await click('Sign in');
    await see('no user has this name and this secret key');
    await signIn('bea', secret);
    await visit('search/ledger//invoice');
    await see('1 found. Searched 1 name, only in the folders that your key may open.');
    const other = await context.newPage();
    await other.goto(process.env.CONSOLE_URL);
    await see('bea', other.locator('.who'));
    assert(!await other.evaluate(text => JSON.stringify(localStorage).includes(text), secret));
    await click('Sign out', other);
    await role('button', 'Sign in').waitFor();
    assert.equal(await page.evaluate(() => sessionStorage.length), 0);
    await other.close();
    await signIn();
  },
};
