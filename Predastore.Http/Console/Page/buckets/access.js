// What the pages of buckets ask beforehand: which are public, and whether the key has any use for their settings.
import { consoleAsk, session } from '../api/client.js';
import { refusals, s3Arn } from '../api/rights.js';
import { href } from '../ui/dom.js';
import { named } from '../ui/layout.js';

const BUCKETS_A_QUESTION = 100;
const SETTINGS = [
  'BucketVersioning', 'LifecycleConfiguration', 'BucketObjectLockConfiguration', 'EncryptionConfiguration', 'BucketTagging',
  'BucketPolicy', 'BucketPublicAccessBlock', 'BucketOwnershipControls', 'BucketAcl', 'BucketNotification', 'BucketCORS',
  'BucketWebsite', 'BucketLogging',
].map(name => `s3:Get${name}`).concat('s3:DeleteBucket');

/**
 * A bucket on a page about the cluster. It is a link only for a key that works with objects.
 * @param {string} name
 */
export const bucketLink = name => named('bucket', name,
  /** @type {{ usesBuckets?: boolean }} */ (session).usesBuckets ? href('objects', name) : undefined);

/**
 * Those of some buckets that let everybody in.
 * @param {string[]} names
 * @returns {Promise<Set<string>>}
 */
export async function publicAmong(names) {
  const found = [];
  for (let at = 0; at < names.length; at += BUCKETS_A_QUESTION) {
    found.push(...await consoleAsk('public', { buckets: names.slice(at, at + BUCKETS_A_QUESTION) }));
  }
  return new Set(found);
}

/**
 * False if the key is certain to be refused all settings of a bucket, or of every bucket.
 * @param {string} [bucket]
 */
export async function hasSettings(bucket) {
  const no = await refusals(SETTINGS, bucket ? s3Arn(bucket, '') : s3Arn('', undefined), true);
  return SETTINGS.some(action => !no(action));
}
