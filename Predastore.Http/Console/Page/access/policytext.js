// Writes and edits the text of policies. The server checks it while the user types.
import { consoleAsk } from '../api/client.js';
import { s3Arn } from '../api/rights.js';
import { spelt } from '../ui/dom.js';
import { editor } from '../ui/editor.js';

const READING = ['s3:GetObject', 's3:GetObjectVersion', 's3:GetObjectTagging'];
const WRITING = ['s3:PutObject', 's3:PutObjectTagging', 's3:DeleteObject', 's3:AbortMultipartUpload', 's3:ListMultipartUploadParts'];

export const policyText = Statement => JSON.stringify({ Version: '2012-10-17', Statement }, null, 2);
export const EXAMPLE = policyText([{ Effect: 'Allow', Action: ['s3:ListBucket', 's3:GetObject'], Resource: [s3Arn('my-bucket'), s3Arn('my-bucket', '*')] }]);

/** `bucket` makes it the policy of that bucket. */
export function policyEditor(text, { bucket, isFixed } = {}) {
  const laidOut = text.trim().includes('\n') ? text : JSON.stringify(JSON.parse(text), null, 2);
  return editor('Policy text', spelt(laidOut), isFixed ? null : typed => consoleAsk('policy', { text: typed, bucket }));
}

/** The statements that open a bucket, or one folder of it. */
export function bucketStatements(bucket, folder, mayWrite) {
  const below = `${folder.replace(/[*?$]/g, one => `\${${one}}`)}*`;
  return [
    { Effect: 'Allow', Action: [...READING, ...(mayWrite ? WRITING : [])], Resource: s3Arn(bucket, below) },
    { Effect: 'Allow', Action: ['s3:ListBucket', 's3:ListBucketVersions'], Resource: s3Arn(bucket), ...(folder && { Condition: { StringLike: { 's3:prefix': below } } }) },
    { Effect: 'Allow', Action: 's3:GetBucketLocation', Resource: s3Arn(bucket) },
  ];
}
