// Lost objects: the test has destroyed 102 of them in the bucket "photos", and one in "vault".
import assert from 'node:assert/strict';
import { answer, audit, click, dialog, enter, escape, follow, gone, page, role, run, s3, see, signIn } from './browser.mjs';

const ODD_KEY = '<img src=x>.jpg';

await run({
  async 'every page leads to the lost objects, and none says that healing will help'() {
    await signIn();
    await see('103 objects are lost');
    await follow('Show the problem');
    await see('The state is critical');
    await see(/Lost\s*103 objects/, role('region', 'Redundancy'));
    await see(/Waiting to be healed\s*0 objects/);
    assert.equal(await page.getByText(/survive another|May not be readable/).count(), 0);
    await follow('Show the lost objects');
    await see(`photos/${ODD_KEY}`, role('table', 'Damaged objects'));
  },

  async 'the list has pages and a filter'() {
    assert.equal(await role('table', 'Damaged objects').getByRole('row').count(), 101);
    await follow('Next page');
    await see('vault/contract.pdf', role('table', 'Damaged objects'));
    assert.equal(await role('table', 'Damaged objects').getByRole('row').count(), 4);
    await audit('damage');
    await enter({ State: ['Unavailable'] }, page);
    await see('No such objects');
    await enter({ State: ['Lost'] }, page);
  },

  async 'one object is given up after a question'() {
    await click(`Give up photos/${ODD_KEY}`);
    await see('Replicas and backups are not touched.', dialog);
    await audit('damage-give-up');
    await answer('Give up');
    await gone(role('button', `Give up photos/${ODD_KEY}`));
    assert.doesNotMatch(await s3('GET', '/photos'), /img src/);
    assert.match(await s3('GET', '/photos'), /holiday/);
  },

  async 'a restore says why it cannot help'() {
    await click('Restore from replicas');
    await see('102 objects skipped', dialog);
    await see('Its bucket is not replicated.', dialog);
    await escape();
  },

  async 'giving up all ends the problem, and keeps the locked version'() {
    await click('Give up all');
    await click('Give up', dialog);
    await see('101 objects removed, 1 object kept');
    await audit('damage-results');
    await escape();
    await see('No such objects');
    await enter({ State: ['All states'] }, page);
    await see('A lock keeps it.');
    assert.equal(await page.getByText(/objects? (is|are) lost/).count(), 0);
  },
});
