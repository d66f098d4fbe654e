// Usage, quotas, events, requests and health.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { answer, choose, click, dialog, escape, file, follow, look, page, role, s3, see, visit } from './browser.mjs';

const { LAST_NODE_URL, LAST_NODE_PID } = process.env;

export default {
  async 'see usage, and run into a quota'() {
    await visit('usage');
    await see('40 MiB', role('region', 'Size by bucket'));
    await click('Quota of backups');
    await answer('Save', { Size: '45', Unit: ['MiB'] });
    await see('40 MiB of 45 MiB');
    await look('usage');
    await follow('backups');
    await choose('Upload files', file('more.bin', Buffer.alloc(8 << 20)));
    await see(/QuotaExceeded · request/);
    await follow('Settings');
    await click('Edit', role('region', 'Quota'));
    await answer('Save', { Size: '' });
    await click('Resume');
    await see('Uploaded more.bin');
  },

  async 'send the events of a bucket to a webhook'() {
    let status = 200;
    const hook = createServer(async (request, response) => {
      if ((await text(request)).includes('inbox') && status === 200) hook.emit('delivered');
      response.writeHead(status).end();
    }).listen(0, '127.0.0.1').unref();
    await once(hook, 'listening');
    await visit('events');
    await click('New target');
    await look('new-target');
    await answer('Save', { Name: 'audit', Address: `http://127.0.0.1:${hook.address().port}/hook` });
    await click('Test: audit');
    await visit('settings/photos');
    await click('Add rule', role('region', 'Notifications'));
    await answer('Save', { Prefix: 'inbox/' });
    await see('inbox/', role('region', 'Notifications'));
    status = 503;
    await s3('PUT', '/photos/inbox/new.txt', { body: 'new' });
    await visit('events');
    await see('failing');
    await look('events');
    await click('Show queued: audit');
    await see('photos/inbox/new.txt', dialog);
    await escape();
    status = 200;
    await Promise.all([once(hook, 'delivered', { signal: AbortSignal.timeout(90_000) }), click('Send again: audit').then(() => answer('Send'))]);
    await visit('settings/photos');
    await click('Remove rule 1', role('region', 'Notifications'));
    await answer('Remove');
    await visit('events');
    await click('Remove audit');
    await answer('Remove', { 'Even if events are queued or buckets use it': true });
    await see('No targets yet');
    hook.closeAllConnections();
  },

  async 'requests and errors of another node appear as they happen'() {
    await visit('traffic');
    for (let round = 0; round < 40; round++) {
      await s3('GET', round % 3 ? '/photos/sunset.png' : '/photos');
      await page.waitForTimeout(round % 13 * 30);
    }
    const refused = await fetch(`${LAST_NODE_URL}photos/private.txt`);
    await see(refused.headers.get('x-amz-request-id'), role('region', 'Latest errors'));
    await see('photos/sunset.png', role('region', 'Latest requests'));
    await click('Pause');
    assert.doesNotMatch(await role('region', 'Requests per second').getByRole('img').getAttribute('aria-label'), /is 0\.$/);
    await look('traffic');
  },

  async 'a lost node shows, and so does the healing'() {
    await visit('health');
    await see('3 of 3');
    await look('health');
    process.kill(LAST_NODE_PID, 'SIGSTOP');
    try {
      await see('The state is critical');
      assert.equal(await s3('PUT', '/logs/meanwhile', { body: 'x'.repeat(1 << 20) }), '');
      await see(/Waiting to be healed\s*[1-9]/);
      await look('healing');
    } finally {
      process.kill(LAST_NODE_PID, 'SIGCONT');
    }
    await see(/Waiting to be healed\s*0/);
  },

  async 'the menu of a phone opens, and switches to dark'() {
    await page.setViewportSize({ width: 390, height: 800 });
    await click('Menu');
    await click('Switch between light and dark');
    await follow('Buckets');
    await role('heading', 'Buckets').waitFor();
    assert(await role('navigation', 'Main').isHidden());
    assert.equal(await page.evaluate(() => getComputedStyle(document.body).colorScheme), 'dark');
  },
};
