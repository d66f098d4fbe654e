// Shows uploads in a corner of every page.
import { button } from '../ui/controls.js';
import { el, fill } from '../ui/dom.js';
import { count, number, size } from '../ui/format.js';
import { icon } from '../ui/icons.js';
import { fail, problem, say } from '../ui/messages.js';
import { acceptDrops, pickFiles } from './files.js';
import { Upload } from './upload.js';

const DRAW_MS = 300;
const FAILURES_SHOWN = 2;

/** Uploads files. When it ends or pauses, the window gets an event "uploaded" whose detail is the bucket. */
export async function startUpload(bucket, prefix, files) {
  await show(await Upload.of(bucket, prefix, files)).run();
}

export async function showUnfinished() {
  for (const upload of await Upload.unfinished()) show(upload).wait();
}

function show(upload) {
  const { note } = upload;
  const bar = el('progress', { ariaLabel: 'Progress', max: note.bytes + note.count, value: 0, hidden: true });
  const state = el('p.hint');
  const errors = el('div.stack.tight');
  const buttons = el('div.row');
  const box = el('div.card.transfer', { role: 'group', ariaLabel: `Upload of ${note.label}` },
    el('div.row', {}, icon('upload'), el('div.grow', {}, el('strong.cut', {}, note.label), el('span.hint.cut', {}, `to ${note.bucket}/${note.prefix}`)), buttons),
    bar, state, errors);
  const files = () => `${number(upload.storedFiles)} of ${count(note.count, 'file')}`;
  const resumeWith = async picked => upload.take(await picked).then(run);
  let isRunning = false;

  function offer(...controls) {
    const hadFocus = buttons.contains(document.activeElement);
    fill(buttons, controls);
    if (hadFocus) controls[0].focus();
  }

  async function run() {
    if (isRunning) return;
    isRunning = true;
    const began = performance.now();
    const timer = setInterval(() => {
      const rate = (upload.sentBytes - upload.skippedBytes) / (performance.now() - began) * 1000;
      bar.value = upload.sentBytes + upload.storedFiles;
      fill(state, note.count > 1 && `${files()} · `, `${size(upload.sentBytes)} of ${size(note.bytes)} · ${size(rate)}/s`);
    }, DRAW_MS);
    bar.hidden = false;
    fill(state, 'Starting…');
    fill(errors);
    offer(button('Pause', () => upload.pause()));
    const isDone = await upload.run().catch(fail);
    clearInterval(timer);
    isRunning = false;
    dispatchEvent(new CustomEvent('uploaded', { detail: note.bucket }));
    if (!isDone) return wait();
    box.remove();
    say(`Uploaded ${note.label} (${size(note.bytes)}).`);
  }

  function wait() {
    const { failures } = upload;
    const resume = () => (upload.files ? run() : pickFiles(note.isFolder, picked => resumeWith(picked).catch(fail)));
    const again = `Interrupted. To resume, choose the same ${note.isFolder ? 'folder' : note.count > 1 ? 'files' : 'file'} again.`;
    fill(state, failures.length ? `${count(failures.length, 'file')} failed.` : upload.files ? 'Paused.' : again, note.count > 1 && ` ${files()} are stored.`);
    fill(errors, failures.slice(0, FAILURES_SHOWN).map(failure => problem(failure)));
    offer(button('Resume', resume, { kind: 'main' }), button('Discard', () => upload.discard().finally(() => box.remove())));
  }

  acceptDrops(box, picked => resumeWith(picked).catch(fail));
  document.getElementById('transfers').append(box);
  return { run, wait };
}
