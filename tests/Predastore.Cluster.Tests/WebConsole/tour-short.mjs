// The steps of the tour that every run of the tests has time for. They need only one node.
import assert from 'node:assert/strict';
import { click, dialog, escape, follow, honourPublicAcls, look, page, role, run, s3, see, visit } from './browser.mjs';
import access from './tour-access.mjs';
import objects from './tour-objects.mjs';
import review from './tour-review.mjs';

const steps = { ...objects, ...access };
const chosen = [
  'a wrong secret is refused, and the right one is never sent',
  'make buckets',
  'upload files and a folder, drop a folder, and download them',
  'share a link for a chosen time',
  'add a user with a key, a group and policies',
  'may this user do that, and why not',
];

await run({
  async 'without a directory there is no form for a password'() {
    await see('Sign in with your user name or an access key.');
    assert.equal(await page.evaluate(async () => (await import('/_/console/api/sts.js')).hasDirectory()), false);
    assert.equal(await page.getByText(/directory/i).count(), 0);
  },

  ...Object.fromEntries(chosen.map(name => [name, steps[name]])),

  async 'see which buckets are public, and why'() {
    await honourPublicAcls();
    await s3('PUT', '/posters');
    await s3('PUT', '/posters/spring.txt', { headers: { 'x-amz-acl': 'public-read' }, body: 'for all' });
    await s3('PUT', '/salaries');
    await visit('buckets');
    await see(/^public$/, page.getByRole('row', { name: 'posters' }));
    await see(/^private$/, page.getByRole('row', { name: 'salaries' }));
    await look('bucket-access');
    await click('Why posters is public');
    await see('Object ACL of spring.txt: READ for anonymous callers.', dialog);
    await look('bucket-access-reasons');
    await escape();
  },

  ...review,

  async 'see the health of the cluster'() {
    await visit('health');
    await see('1 of 1');
    const redundancy = role('region', 'Redundancy');
    await see('1+0 shards, can lose 0 of 1 host', redundancy);
    await see(/Cannot lose a host\s*[1-9]\d* object/, redundancy);
    await look('redundancy');
  },

  async 'a page whose script did not arrive offers a reload'() {
    await page.route('**/menu.js', route => route.abort(), { times: 1 });
    await page.reload();
    await follow('reload the page');
    await role('heading', 'Buckets').waitFor();
  },
});
