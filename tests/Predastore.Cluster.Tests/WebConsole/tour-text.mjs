// What the console says about the texts of users.
import assert from 'node:assert/strict';
import { click, dialog, enter, escape, gone, look, page, role, s3, see, visit } from './browser.mjs';

const DISGUISED = `/texts/${encodeURIComponent('invoice\u202Efdp.exe')}`;
const NEVER_HOLDS = {
  Effect: 'Deny', Action: 's3:GetObject', Resource: 'arn:aws:s3:::texts/*', Condition: { StringEquals: { 'aws:SourceVpc': 'a' } },
};

/** @param {object} statement Has a condition key that never has a value. */
async function seeWarningOf(statement) {
  await enter({ 'Policy text': JSON.stringify({ Version: '2012-10-17', Statement: [statement] }, null, 2) });
  await see(/aws:SourceVpc/i, dialog.locator('.warn'));
  await look(statement.Principal ? 'idle-bucket-key' : 'idle-key');
  await escape();
  await gone(dialog);
}

export default {
  async 'a name cannot turn the direction of writing'() {
    await s3('PUT', '/texts');
    assert.equal(await s3('PUT', DISGUISED, { body: '1' }), '');
    await visit('objects/texts');
    await see('invoice\\u202Efdp.exe');
    assert.doesNotMatch(await page.locator('body').innerText(), /\u202E/);
    await role('button', 'Download invoice\\u202Efdp.exe').waitFor({ state: 'attached' });
    await look('names');
  },

  async 'both policy editors warn of a key that never has a value'() {
    await visit('settings/texts');
    await click('Edit', role('region', 'Bucket policy'));
    await seeWarningOf({ Principal: '*', ...NEVER_HOLDS });
    await visit('policies');
    await click('New policy');
    await seeWarningOf(NEVER_HOLDS);
    await s3('DELETE', DISGUISED);
    await s3('DELETE', '/texts');
  },
};
