// A takeover. MinIO has left the buckets "photos" and "logs" on four drives, each with three objects of 1 KiB.
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { audit, click, dialog, enter, escape, gone, look, page, role, run, see, signIn, visit } from './browser.mjs';

const GIB = 2 ** 30;
const STATUS = /\/_\/admin\/move\/status$/;
const card = role('region', "Migration from MinIO's drives");

/** @param {string} bucket */
const row = (bucket, within = card) => within.getByRole('row').filter({ has: role('link', bucket) });

/** @type {(action: string, request: object) => Promise<any>} */
const admin = (...words) => page.evaluate(async all => (await import('/_/console/api/client.js')).admin(...all), words);

/**
 * Opens the page when the server has such buckets, which is sooner than its next refresh.
 * @param {(buckets: any[]) => boolean} test
 */
async function openWhen(test) {
  await page.unroute(STATUS);
  for (const end = Date.now() + 90_000; !test((await admin('move/status', {})).buckets); await page.waitForTimeout(100)) {
    assert(Date.now() < end, `timed out: ${test}`);
  }
  await visit('health');
}

/**
 * Changes the real status into one that would take terabytes or hours to reach.
 * @param {(status: any) => void} change
 */
async function openWith(change) {
  await page.unroute(STATUS);
  const json = await admin('move/status', {});
  change(json);
  await page.route(STATUS, route => route.fulfill({ json }));
  await visit('health');
}

await run({
  async 'before the consent, every bucket has its way back'() {
    await signIn();
    await openWhen(buckets => buckets.every(one => one.listed && !one.verifying && one.versionsLeft + one.unchecked === 0));
    await see(/Versions copied\s*6 of 6/, card);
    await see(/4 of 4 online With 2\+2, objects that are not converted yet can lose 2 more drives/, card);
    await see('Open for 2 buckets', card);
    await see(/^open$/, row('photos'));
    await see('s3d admin migrate reclaim --remote minio-volume --bucket NAME', card);
    await look('takeover-serving');
  },

  async 'the drives are no destination for replication'() {
    assert.deepEqual((await admin('remote/list', {})).remotes.map(remote => remote.name), ['minio-volume']);
    await visit('settings/photos');
    await click('Add rule', role('region', 'Replication'));
    await dialog.getByLabel('Destination').waitFor();
    assert.equal(await dialog.locator('datalist option').count(), 0);
    await escape();
  },

  async 'a copy that does not fit says so, and one that runs has an end'() {
    const large = { versions: 4000, versionsLeft: 3000, bytes: 400 * GIB, bytesLeft: 300 * GIB };
    await openWith(status => {
      Object.assign(status.buckets[0], large, { verifying: true });
      Object.assign(status.space, { needed: 300 * GIB, room: 20 * GIB, fits: false, problem: 'The copy pauses.' });
    });
    await see('fits only with reclaim The rest needs up to 300 GiB, and the disks have room for 20 GiB.', card);
    await see('The copy pauses.', card);
    await see('verifying', row('logs'));
    await see('25 %', row('logs'));
    await look('takeover-full');
    await openWith(status => {
      Object.assign(status.buckets[0], large);
      Object.assign(status, { secondsLeft: 3 * 3600, drives: { ...status.drives, offline: 3, spare: -1 } });
    });
    await see(/Time left\s*About 3 hours, until /, card);
    await see(/1 of 4 online .* cannot be read/, card);
  },

  async 'each of many buckets can be found'() {
    const names = Array.from({ length: 30 }, (_, at) => `b${at}`);
    await openWith(({ buckets }) => buckets.push(...names.map(bucket => ({ ...buckets[0], bucket }))));
    assert.equal(await row('b29').count(), 0);
    await click('All 32 buckets');
    await enter({ "Filter buckets from minio's drives": 'b29' });
    await see(/^open$/, row('b29', dialog));
    await escape();
  },

  async 'a consent closes the way back of one bucket, and an offline drive keeps its files'() {
    const drive = join(process.env.SERVER_FOLDER, 'drive4');
    renameSync(join(drive, '.minio.sys'), join(drive, '.offline'));
    await admin('move/reclaim', { buckets: ['photos'] });
    await openWhen(buckets => buckets.some(one => one.reclaim?.kept));
    await see(/3 of 4 online .* can lose 1 more drive\./, card);
    await see(/Deleted at the source\s*3 keys, 3 KiB/, card);
    await see(/Open for 1 bucket:.* Closed for 1 bucket:/, card);
    await see(/^closed 1 kept/, row('photos'));
    await see(/^open$/, row('logs'));
    await see('Some keys cannot be deleted at the source.', card);
    await audit('takeover-converting');
  },

  async 'the report says why'() {
    await click("Report of the migration from MinIO's drives");
    await see(/bucket photos\s*A drive may still have files of it/, role('table', 'Keys that were not deleted at the source'));
    await look('takeover-report');
    await escape();
    await gone(dialog);
  },

  async 'a stopped deletion names the command that continues it'() {
    await admin('move/reclaim', { buckets: ['photos'], stop: true });
    await visit('health');
    await see(/^closed stopped/, row('photos'));
    await see('s3d admin migrate reclaim --remote minio-volume --bucket photos', card);
  },
});
