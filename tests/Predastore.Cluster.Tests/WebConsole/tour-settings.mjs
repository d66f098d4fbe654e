// The settings of a bucket. Each is read back past the user interface.
import assert from 'node:assert/strict';
import { answer, choose, click, dialog, enter, file, follow, look, role, s3, see, visit } from './browser.mjs';

const stored = name => s3('GET', '/reports', { query: { [name]: '' } });

// Card, button, values, sub-resource, what the server then has, and the button that removes it.
const SETTINGS = [
  ['Lifecycle', 'Add rule', { Name: 'drafts', Prefix: 'tmp/', 'Expire objects after (days)': '30' }, 'lifecycle', /<Days>30</, 'Remove rule 1'],
  ['Object lock', 'Edit', { 'New objects': ['GOVERNANCE'], Days: '2' }, 'object-lock', /GOVERNANCE/],
  ['Encryption', 'Edit', { 'Default encryption': ['aws:kms'], 'Customer keys (SSE-C)': ['Refused'] }, 'encryption', /aws:kms.*SSE-C/s, 'Remove'],
  ['Tags', 'Add tag', { Name: 'team', Value: 'finance' }, 'tagging', /finance/, 'Remove tag 1'],
  ['Access control list', 'Add grant', { Who: 'http://acs.amazonaws.com/groups/s3/LogDelivery' }, 'acl', /LogDelivery/, 'Remove grant 1'],
  ['Block public access', 'Edit', {}, 'publicAccessBlock', /BlockPublicPolicy>true/, 'Remove'],
  ['Ownership', 'Edit', { 'Objects belong to': ['ObjectWriter'] }, 'ownershipControls', /ObjectWriter/, 'Remove'],
  ['CORS', 'Add rule', { Origins: 'https://a.example, https://b.example' }, 'cors', /<AllowedOrigin>https:\/\/b.example</, 'Remove rule 1'],
  ['Website', 'Edit', { 'Error page': '404.html' }, 'website', /index.html.*404.html/s, 'Remove'],
  ['Access log', 'Edit', { 'Target bucket': 'logs' }, 'logging', /TargetBucket>logs/, 'Remove'],
];

export default {
  async 'the policy editor shows an error where it is'() {
    await visit('settings/reports');
    await click('Edit', role('region', 'Bucket policy'));
    const example = await role('textbox', 'Policy text').inputValue();
    await enter({ 'Policy text': example.replace('GetObject', 'GetObjekt') });
    await click('Line 7, column 17');
    assert.equal(await dialog.locator('mark').textContent(), '"s3:GetObjekt"');
    assert.equal(await role('textbox', 'Policy text').evaluate(area => area.selectionStart), example.indexOf('"s3:GetObject'));
    await look('editor');
    await answer('Save', { 'Policy text': example });
    await see('This bucket is public');
  },

  async 'set every setting'() {
    await s3('PUT', '/logs', { query: { acl: '' }, headers: { 'x-amz-acl': 'log-delivery-write' } });
    for (const [title, button, values, name, expected] of SETTINGS) {
      await click(button, role('region', title));
      await answer('Save', values);
      assert.match(await stored(name), expected);
    }
    await click('Edit', role('region', 'Rate limit'));
    await answer('Save', { 'Requests per second': '20K' });
    await see('20,000', role('region', 'Rate limit'));
    await look('settings');
  },

  async 'a form keeps what only XML can say'() {
    const card = role('region', 'Lifecycle');
    await click('Edit as XML', card);
    const text = await role('textbox', 'Lifecycle as XML').inputValue();
    await enter({ 'Lifecycle as XML': '<a>\n<b>\n</a>' });
    await see(/Line 3, column/);
    await answer('Save', { 'Lifecycle as XML': text.replace('<Prefix>tmp/</Prefix>', '<Tag><Key>kind</Key><Value>scrap</Value></Tag>') });
    await see('scrap', card);
    await click('Edit rule 1', card);
    await answer('Save', { Prefix: 'old/' });
    await see('old/', card);
    assert.match(await stored('lifecycle'), /<And>(?=.*old\/)(?=.*scrap)/s);
  },

  async 'remove the settings'() {
    for (const [title, , , name, expected, removal] of [...SETTINGS, ['Bucket policy', '', {}, 'policy', /Statement/, 'Remove']]) {
      if (!removal) continue;
      await click(removal, role('region', title));
      await answer('Remove');
      assert.doesNotMatch(await stored(name), expected);
    }
  },

  async 'a locked bucket takes uploads, and emptying it says what stays'() {
    await follow('Objects');
    await choose('Upload files', [file('contract.txt', 'signed'), file('scans.bin', Buffer.alloc(17 << 20))]);
    await see('Uploaded 2 files');
    await follow('Settings');
    await click('Empty bucket');
    await answer('Empty bucket', { 'Type the name of the bucket': 'reports' });
    await see('2 deleted, 2 not deleted. contract.txt');
    await click('Close this message', role('alert'));
  },
};
