// A server with three disks loses one. Every page must say so, until somebody acknowledges it or it ends.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import {
  answer, audit, click, context, dialog, enter, follow, gone, page, role, run, s3, see, signIn, visit,
} from './browser.mjs';

const disk = join(process.env.SERVER_FOLDER, 'disk2');
const banner = page.locator('.banner .notice');
const failure = role('region', 'Problems').getByRole('listitem').filter({ hasText: /disk-failed · since/ });
const readStatus = async () => JSON.parse(await s3('GET', '/_/status'));
let statusReads = 0;
page.on('request', request => { statusReads += Number(request.url().endsWith('/_/status')); });

/** Loads the start page while the status is replaced. */
async function startWith(response, check) {
  await visit('buckets');
  await page.route('**/_/status', route => route.fulfill(response));
  await page.reload();
  await check();
  await page.unroute('**/_/status');
}

await run({
  async 'add, test and remove an alert target'() {
    const got = [];
    const hook = createServer(async (request, response) => {
      got.push(await text(request));
      response.writeHead(request.url === '/secret-path' ? 200 : 404).end();
    }).listen(0, '127.0.0.1').unref();
    await once(hook, 'listening');
    const url = `http://127.0.0.1:${hook.address().port}`;
    await signIn();
    await follow('Alerts');
    await see('The store alerts nobody');
    await click('New target');
    await enter({ Kind: ['mail'] });
    await audit('new-alert-target');
    await enter({ Name: 'ops', Kind: ['chat'], Address: `${url}/wrong`, Send: ['degraded'] });
    await click('Save');
    await see('404', dialog.getByRole('alert'));
    await answer('Save', { Address: `${url}/secret-path` });
    await see('Degraded and worse');
    assert.doesNotMatch(await page.locator('main').innerText(), /secret-path/);
    await audit('alerts');
    const { y, height } = await role('button', 'Sign out').boundingBox();
    assert(y + height <= page.viewportSize().height, 'The menu hides its last row.');
    got.length = 0;
    await click('Test: ops');
    await page.locator('#messages > .good').waitFor();
    assert.match(JSON.parse(got[0]).text, /test/i);
    await click('Remove ops');
    // The page is drawn again behind the open dialog.
    await page.evaluate(() => dispatchEvent(new Event('reload')));
    await gone(page.locator('main[aria-busy]'));
    await answer('Remove');
    await see('The store alerts nobody');
    hook.closeAllConnections();
  },

  async 'the form saves each kind of target'() {
    const Address = 'http://127.0.0.1:1/a';
    await page.evaluate(async address => (await import('/_/console/api/client.js'))
      .admin('events/set', { target: { name: 'bus', kind: 'webhook', address }, skipTest: true }), Address);
    const mail = { Address: 'smtp://127.0.0.1:1', To: 'a@example.com,b@example.com', User: 'u', 'Password or token': 'p' };
    for (const [kind, values, shown] of [
      ['mail', mail, 'Mail · smtp://127.0.0.1:1 · a@example.com, b@example.com'],
      ['webhook', { Address, 'Signing key': 'a-key-that-signs-the-messages' }, 'Webhook · http://127.0.0.1:1'],
      ['events', { 'Event target': 'bus' }, 'Event target · bus'],
      ['heartbeat', { Address }, 'Heartbeat · http://127.0.0.1:1'],
    ]) {
      await click('New target');
      await answer('Save', { Name: kind, Kind: [kind], ...values, 'Save without a test message': true });
      await see(shown);
      await click(`Remove ${kind}`);
      await answer('Remove');
      await see('The store alerts nobody');
    }
  },

  async 'the Health page names a failed disk, and its next command'() {
    await s3('PUT', '/photos');
    renameSync(disk, `${disk}-away`);
    writeFileSync(disk, '');
    await s3('PUT', '/photos/cat', { body: 'x'.repeat(1 << 20) });
    await visit('health');
    await see(disk, failure);
    const { command, severity } = (await readStatus()).problems.find(one => one.code === 'disk-failed');
    assert.equal(await failure.locator('.badge').innerText(), severity);
    assert.doesNotMatch(await page.locator('main').innerText(), /can survive|is healthy/);
    await audit('health-problems');
    await context.grantPermissions(['clipboard-read', 'clipboard-write']);
    await click(`Copy ${command}`, failure);
    await see('Copied.');
    assert.equal(await page.evaluate(() => navigator.clipboard.readText()), command);
  },

  async 'every page shows the worst problem, without a request of its own'() {
    await visit('buckets');
    await page.reload();
    await see(disk, banner);
    await audit('banner');
    const [before, beganMs] = [statusReads, Date.now()];
    for (const address of ['users', 'usage', 'settings/photos', 'objects/photos']) {
      await visit(address);
      await see(disk, banner);
    }
    assert(statusReads - before <= 1 + (Date.now() - beganMs) / 15_000);
    await audit('banner-objects');
  },

  async 'an older node shows its warnings, and a silent one no stale state'() {
    const older = { ...await readStatus(), problems: undefined, health: 'critical', warnings: ['Disk 2 is <b>offline</b>.'] };
    await startWith({ json: older }, async () => {
      await see('The state is critical.', banner);
      await follow('Show 2 problems');
      await see('Disk 2 is <b>offline</b>.', role('region', 'Problems'));
      assert.equal(await page.getByRole('button', { name: /^Acknowledge/ }).count(), 0);
    });
    await startWith({ status: 503 }, () => see('The state of the cluster is unknown.', banner));
  },

  async 'an acknowledged problem leaves the other pages, with its effects'() {
    await visit('health');
    await failure.getByRole('button', { name: /^Acknowledge/ }).click();
    await audit('acknowledge');
    await answer('Acknowledge', { For: [{ label: '3 days' }] });
    await see('acknowledged until', failure);
    const { acknowledgedUntil } = (await readStatus()).problems.find(one => one.code === 'disk-failed');
    assert.equal(Math.round((Date.parse(acknowledgedUntil) - Date.now()) / 3_600_000), 72);
    await audit('health-acknowledged');
    await visit('buckets');
    assert.doesNotMatch((await banner.allInnerTexts()).join(), /disk2|offline|Critical|Degraded/);
    await visit('health');
    await failure.getByRole('button', { name: /^Take back/ }).click();
    await gone(failure.getByText('acknowledged until'));
    await visit('buckets');
    await see(disk, banner);
  },

  async 'the problem leaves the list when the disk is back'() {
    await visit('health');
    rmSync(disk);
    renameSync(`${disk}-away`, disk);
    await gone(failure);
  },
});
