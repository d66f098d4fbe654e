// The AWS SDK for JavaScript v2, and the uploads that it and v3 presign for browsers.
import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { createRequire } from 'node:module'

const S3 = createRequire(process.env.JS_PACKAGES + '-2/')('aws-sdk/clients/s3')
const loadV3 = createRequire(process.env.JS_PACKAGES + '/')
const { S3Client, PutObjectCommand } = loadV3('@aws-sdk/client-s3')
const { getSignedUrl } = loadV3('@aws-sdk/s3-request-presigner')

const Bucket = process.env.S3_BUCKET
const settings = { endpoint: process.env.S3_ENDPOINT, region: process.env.AWS_DEFAULT_REGION }
const s3 = new S3({ ...settings, s3ForcePathStyle: true, signatureVersion: 'v4', maxRetries: 0 })

/** @param {string} Key */
const get = Key => s3.getObject({ Bucket, Key }).promise()

/**
 * Uploads like a page that sets no header, and returns the ETag.
 * @param {string} url
 * @param {string} body
 * @param {number} status
 */
async function put(url, body, status = 200) {
  const response = await fetch(url, { method: 'PUT', body })
  assert.equal(response.status, status, await response.text())
  return response.headers.get('etag')
}

await s3.createBucket({ Bucket }).promise()
const keys = ['100%', 'a b', 'a+b', 'a//b', 'grün/日本']
for (const Key of keys) {
  await s3.putObject({ Bucket, Key, Body: Key, Metadata: { file_name: 'x' } }).promise()
  const got = await get(Key)
  assert.deepEqual([got.Body.toString(), got.Metadata], [Key, { file_name: 'x' }])
}
assert.deepEqual((await s3.listObjectsV2({ Bucket }).promise()).Contents.map(one => one.Key), keys)
const large = randomBytes((5 << 20) + 77)
await s3.upload({ Bucket, Key: 'large', Body: large }).promise()
await s3.copyObject({ Bucket, Key: 'copy', CopySource: `${Bucket}/large` }).promise()
assert(large.equals((await get('copy')).Body))

const described = { ContentType: 'image/svg+xml', CacheControl: 'max-age=5', Metadata: { colour: 'light blue' } }
const ContentMD5 = createHash('md5').update('picture').digest('base64')
const url = s3.getSignedUrl('putObject', { Bucket, Key: 'v2', ACL: 'public-read', ContentMD5, ...described })
await put(url, 'another picture', 400)
await put(url.replace('svg', 'png'), 'picture', 403)
await put(url, 'picture')
const { ContentType, CacheControl, Metadata } = await get('v2')
assert.deepEqual({ ContentType, CacheControl, Metadata }, described)
assert.equal(await (await fetch(url.split('?')[0])).text(), 'picture')

const { UploadId } = await s3.createMultipartUpload({ Bucket, Key: 'parts' }).promise()
const upload = { Bucket, Key: 'parts', UploadId }
const ETag = await put(s3.getSignedUrl('uploadPart', { ...upload, PartNumber: 1, ContentMD5 }), 'picture')
await s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] } }).promise()
assert.equal(await (await fetch(s3.getSignedUrl('getObject', { Bucket, Key: 'parts' }))).text(), 'picture')

const v3 = new S3Client({ ...settings, forcePathStyle: true })
await put(await getSignedUrl(v3, new PutObjectCommand({ Bucket, Key: 'v3', Metadata })), 'picture')
assert.deepEqual((await get('v3')).Metadata, Metadata)

for (const Key of [...keys, 'large', 'copy', 'v2', 'parts', 'v3']) await s3.deleteObject({ Bucket, Key }).promise()
await s3.deleteBucket({ Bucket }).promise()
