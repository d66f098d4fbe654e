// An upload of one or many files. Its note in localStorage lets it go on after a reload:
//   mark   a hash of the names, sizes and times of the files
//   next   every file before this index is stored, unless it is in `open`
//   open   by index, the files that were begun: { key, uploadId }
import { retried, send, session } from '../api/client.js';
import { randomText } from '../api/hashes.js';
import { abortUpload, beginUpload, completeUpload, storedParts } from '../api/multipart.js';
import { pathOf } from '../api/s3.js';
import { sha256 } from '../api/signing.js';
import { count, sum } from '../ui/format.js';
import { inParallel, slots } from './pool.js';

const PART_BYTES = 16 << 20;
const PARTS_MAX = 10_000;
const AT_ONCE = 4;
const FAILURES_MAX = 10;
const inSlot = slots(6);
// A page on plain HTTP has no locks. Another tab may then offer to resume an upload that still runs.
const locks = navigator.locks ?? { query: () => ({ held: [] }), request: (_, work) => work() };
const notePrefix = () => `upload ${session.arn} `;

export class Upload {
  files = null;
  failures = [];
  sentBytes = 0;
  /** The part of sentBytes that an earlier run has sent. */
  skippedBytes = 0;
  #stop = new AbortController();

  constructor(note) {
    this.note = note;
  }

  static async of(bucket, prefix, files) {
    const tops = new Set(files.map(({ name }) => name.split('/')[0]));
    const upload = new Upload({
      id: notePrefix() + randomText(), bucket, prefix, mark: await markOf(files), next: 0, open: {},
      label: tops.size === 1 ? [...tops][0] : count(files.length, 'file'),
      isFolder: files.some(({ name }) => name.includes('/')), count: files.length, bytes: sum(files, ({ file }) => file.size),
    });
    await upload.take(files);
    return upload;
  }

  /** The uploads of this user that no tab is working on. */
  static async unfinished() {
    const { held } = await locks.query();
    return Object.keys(localStorage).filter(id => id.startsWith(notePrefix()) && !held.some(lock => lock.name === id))
      .map(id => new Upload(JSON.parse(localStorage.getItem(id))));
  }

  get storedFiles() {
    return this.note.next - Object.keys(this.note.open).length;
  }

  /** Takes the files again: a browser forgets them on a reload. */
  async take(files) {
    if (await markOf(files) !== this.note.mark) {
      throw new Error(`These are not the files of "${this.note.label}", or they have changed. Choose the same ones, or discard the upload and start again.`);
    }
    this.files = byName(files);
  }

  /** Sends what is missing. Returns true if everything is stored. */
  run() {
    const { note, files } = this;
    this.#stop = new AbortController();
    this.failures = [];
    const missing = [...files.keys()].filter(index => index >= note.next || note.open[index]);
    this.sentBytes = this.skippedBytes = note.bytes - sum(missing, index => files[index].file.size);
    return locks.request(note.id, async () => {
      await inParallel(missing, AT_ONCE, index => this.#sendFile(index, this.#stop.signal));
      if (this.storedFiles < note.count) return false;
      localStorage.removeItem(note.id);
      return true;
    });
  }

  pause() {
    this.#stop.abort();
  }

  /** Forgets the upload and deletes its parts. Whole files stay. */
  async discard() {
    localStorage.removeItem(this.note.id);
    for (const { key, uploadId } of Object.values(this.note.open)) {
      if (uploadId) await abortUpload(pathOf(this.note.bucket, key), uploadId);
    }
  }

  async #sendFile(index, signal) {
    if (signal.aborted || this.failures.length >= FAILURES_MAX) return;
    const { note } = this;
    const { name, file } = this.files[index];
    const open = note.open[index] ??= { key: note.prefix + name };
    const headers = { 'content-type': file.type || 'application/octet-stream' };
    note.next = Math.max(note.next, index + 1);
    try {
      this.#save();
      const path = pathOf(note.bucket, open.key);
      await (file.size > PART_BYTES ? this.#sendParts(path, file, headers, open, signal) : this.#put(path, { headers, body: file, signal }));
      delete note.open[index];
      this.#save();
    } catch (error) {
      if (!signal.aborted) this.failures.push({ message: `${name}: ${error.message}`, code: error.code, request: error.request });
    }
  }

  async #sendParts(path, file, headers, open, signal) {
    let etags = [];
    try {
      if (open.uploadId) etags = await storedParts(path, open.uploadId, signal);
    } catch (error) {
      // A key that may not list parts sends them all again.
      if (error.status === 404) open.uploadId = null;
      else if (error.status !== 403) throw error;
    }
    const uploadId = open.uploadId ??= await retried(() => beginUpload(path, headers));
    this.#save();
    const partBytes = Math.max(PART_BYTES, Math.ceil(file.size / PARTS_MAX));
    await inParallel(Array(Math.ceil(file.size / partBytes)).keys(), AT_ONCE, async index => {
      const body = file.slice(index * partBytes, (index + 1) * partBytes);
      if (etags[index]) {
        this.sentBytes += body.size;
        this.skippedBytes += body.size;
      } else {
        etags[index] = (await this.#put(path, { query: { uploadId, partNumber: index + 1 }, body, signal })).header('etag');
      }
    });
    await completeUpload(path, uploadId, etags, signal);
  }

  async #put(path, options) {
    let counted = 0;
    const progress = bytes => {
      this.sentBytes += bytes - counted;
      counted = bytes;
    };
    try {
      const answer = await retried(() => inSlot(() => send('PUT', path, { ...options, progress })));
      progress(options.body.size);
      return answer;
    } catch (error) {
      progress(0);
      // A file that was changed or removed looks like a broken connection. Reading it throws the real reason.
      if (error.status === 0) await options.body.slice(0, 1).arrayBuffer();
      throw error;
    }
  }

  #save() {
    localStorage.setItem(this.note.id, JSON.stringify(this.note));
  }
}

const byName = files => files.toSorted((a, b) => (a.name < b.name ? -1 : 1));
const markOf = files => sha256(byName(files).map(({ name, file }) => `${name}\0${file.size}\0${file.lastModified}`).join('\n'));
