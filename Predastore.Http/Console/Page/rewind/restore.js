// A restore in three dialogs: the dry run, the progress and the result. Nothing changes before the user has seen the dry run.
import { admin, retried } from '../api/client.js';
import { button, field } from '../ui/controls.js';
import { dialog, formDialog, withProgress } from '../ui/dialogs.js';
import { el, fill, href } from '../ui/dom.js';
import { count, number } from '../ui/format.js';
import { fail, notice, problem, say } from '../ui/messages.js';
import { changesOf, leftOutKeys, leftOutOf, plannedKeys, settingList, summary, total } from './outcome.js';

/** @import { Plan, Restore, RestoreRequest } from '../api/rewind.js' */

const KEYS_PER_RESTORE = 100;
const POLL_MS = 500;

/**
 * The requests that restore some objects and folders.
 * @param {RestoreRequest} common
 * @param {{ key: string, isFolder?: boolean }[]} items
 */
export function requestsFor(common, items) {
  /** @type {RestoreRequest[]} */
  const requests = items.filter(item => item.isFolder).map(({ key }) => ({ ...common, prefix: key }));
  const keys = items.filter(item => !item.isFolder).map(item => item.key);
  while (keys.length > 0) requests.push({ ...common, keys: keys.splice(0, KEYS_PER_RESTORE) });
  return requests;
}

/**
 * `context` is shown above the result of the dry run.
 * @type {(requests: RestoreRequest[], done: () => void, context?: unknown) => Promise<void>}
 */
export const restore = async (requests, done, context) => confirm(await dryRun(requests), done, context);

/**
 * False if there is nothing to undo, as for a clone.
 * @type {(jobs: Restore[], done: () => void, before?: () => void) => HTMLElement | false}
 */
export function undoButton(jobs, done, before) {
  const requests = jobs.toReversed().flatMap(job => job.undo ?? []);
  return requests.length > 0 && changesOf(jobs) > 0 && button('Undo restore', () => {
    before?.();
    return restore(requests, done, notice('warn', 'bad',
      'This returns to the state before the restore, which can also undo later changes by clients. Check the keys below.'));
  }, { picture: 'restore' });
}

/**
 * Asks for options first. The form stays open if the dry run fails, such as for a bucket name that is taken.
 * @param {string} title
 * @param {unknown} fields
 * @param {(values: Record<string, string>) => RestoreRequest | Promise<RestoreRequest>} requestOf
 * @param {() => void} done
 */
export function restoreWithOptions(title, fields, requestOf, done) {
  formDialog(title, fields, {
    action: 'Preview',
    work: async (/** @type {Record<string, string>} */ values) => dryRun([await requestOf(values)]).catch(error => {
      if (error.name !== 'AbortError') throw error;
    }),
    done: (/** @type {Plan[] | undefined} */ plans) => plans && confirm(plans, done),
  });
}

/** @type {(requests: RestoreRequest[]) => Promise<Plan[]>} */
const dryRun = requests => withProgress('Dry run', async (/** @type {Function} */ tell, /** @type {AbortSignal} */ signal) => {
  const plans = [];
  for (const request of requests) {
    // The dry run counts unverified versions. The restore includes them only after the user has agreed.
    let plan = await admin('rewind/plan', { request: { ...request, allowUnverified: true } }, signal);
    while (plan.next) {
      tell(`${count(total([...plans, plan], 'keys'), 'key')} examined`);
      plan = await admin('rewind/plan', { request: plan.request, after: plan.next }, signal);
    }
    plans.push(plan);
  }
  return plans;
});

/** @type {(plans: Plan[], done: () => void, context?: unknown) => void} */
function confirm(plans, done, context) {
  const [{ bucket, target, undeletesBucket, request, settings, undoNote }] = plans;
  const isClone = target !== bucket && !undeletesBucket;
  const warnings = [...new Set(plans.flatMap(plan => plan.warnings))].map(warning => notice('warn', 'bad', warning));
  if (changesOf(plans) === 0 && !isClone && !undeletesBucket) {
    dialog('Nothing to restore', [el('p', {}, 'This restore would not change any object.'), plannedKeys(plans), warnings]);
    return;
  }
  const unverified = total(plans, 'unverified');
  const keep = (request.keepSettings || settings?.some(({ kept }) => !kept)) && field('Keep the bucket settings', 'keep', {
    type: 'checkbox', checked: Boolean(request.keepSettings),
    hint: 'Read them first. Whoever deleted the bucket may have changed them, for example to make it public.',
    onchange: () => {
      made.close();
      restore([{ ...request, keepSettings: !request.keepSettings }], done, context).catch(fail);
    },
  });
  const made = formDialog(isClone ? `Clone ${bucket}?` : `Restore into ${target}?`, [
    context,
    el('p.soft', {}, 'This is the result of a dry run. Nothing has changed yet.'),
    summary(plans, true),
    plannedKeys(plans),
    warnings,
    settingList(settings ?? []),
    keep,
    plans.every(plan => plan.undoNote) && el('p.hint', {}, undoNote),
    unverified > 0 && field(`Include ${count(unverified, 'unverified version')}`, 'unverified', {
      type: 'checkbox', required: true,
      hint: 'They were deleted before the metadata was restored or rolled back, so their data may be gone.',
    }),
  ], {
    action: isClone ? 'Clone' : 'Restore',
    isDanger: total(plans, 'overwritten') + total(plans, 'deleted') > 0,
    done: () => run(plans, unverified > 0).then(done),
  });
}

/** @type {(plans: Plan[], allowUnverified: boolean) => Promise<void>} */
async function run(plans, allowUnverified) {
  let isStopping = false;
  const state = el('p', { role: 'status' }, 'Starting…');
  const bar = el('progress', { ariaLabel: 'Progress', max: total(plans, 'keys') || 1, value: 0 });
  const progress = dialog('Restoring', [
    state, bar,
    el('p.hint', {}, plans.length > 1 ? 'Keep this tab open until it ends.' : 'The restore continues if you close this tab.'),
    el('div.buttons', {}, button('Stop', () => { isStopping = true; })),
  ]);
  /** @type {Restore[]} */
  const jobs = [];
  let failure;
  try {
    for (const [index, { request }] of plans.entries()) {
      if (isStopping) throw new Error('The restore was stopped.');
      jobs.push(await admin('rewind/restore', { ...request, allowUnverified }));
      for (;;) {
        bar.value = total(jobs, 'keys');
        fill(state, `${number(total(jobs, 'restored'))} of ${count(total(plans, 'restored'), 'object')} restored`);
        if (jobs[index].state !== 'running') break;
        await new Promise(resolve => setTimeout(resolve, POLL_MS));
        jobs[index] = await retried(() => admin(isStopping ? 'rewind/cancel' : 'rewind/progress', { id: jobs[index].id }));
      }
      if (jobs[index].state !== 'done') throw new Error(`${jobs[index].error}`);
    }
    const missing = total(plans, 'restored') - total(jobs, 'restored') - Math.max(0, leftOutOf(jobs) - leftOutOf(plans));
    if (missing > 0) {
      throw new Error(`${count(missing, 'object')} of the dry run did not come back. `
        + 'Since the dry run, history has expired or was erased, or those keys were written again.');
    }
    if (total(plans, 'versions') > 0 && total(jobs, 'versions') + total(jobs, 'skipped') === 0) {
      throw new Error('No version of the dry run came back. Their history has expired or was erased since.');
    }
  } catch (error) {
    failure = error;
  }
  const isWatched = progress.open;
  progress.close();
  if (isWatched || leftOutOf(jobs) > 0) showResult(jobs, failure);
  else if (failure) fail(failure);
  else say(`Restored ${count(total(jobs, 'restored'), 'object')} into ${plans[0].target}.`);
}

/** @type {(jobs: Restore[], failure: unknown) => void} */
function showResult(jobs, failure) {
  const last = jobs.at(-1);
  const advice = last && last.state !== 'running'
    ? 'What was restored stays. Repeat the restore to see what is left in the rewind history.'
    : 'The page “Recently deleted” shows whether a restore is running.';
  const title = leftOutOf(jobs) > 0 ? `The restore left out ${count(leftOutOf(jobs), 'key')}` : 'The restore is done';
  // The page that started the restore has been drawn again, so its own reload no longer works.
  const reload = () => dispatchEvent(new Event('reload'));
  const made = dialog(failure ? 'The restore is incomplete' : title, [
    failure && [problem(failure), el('p', {}, advice)],
    last && summary(jobs),
    leftOutKeys(jobs),
    el('div.buttons', {},
      button('Done', () => made.close()),
      undoButton(jobs, reload, () => made.close()),
      last && el('a.button.main', { href: href('objects', last.target), onclick: () => made.close() }, 'Open the bucket')),
  ]);
}
