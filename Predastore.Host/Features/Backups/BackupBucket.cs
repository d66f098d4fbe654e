using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Config;
using Predastore.Shards;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// A backup or a repository below <c>s3://BUCKET/PREFIX</c>. It outlasts minutes of trouble.
/// </summary>
internal sealed class BackupBucket : IRepositoryFiles
{
    private const string Scheme = "s3://";
    private const string ArchiveAdvice = "restore the archived objects in that store, copy them to a storage class with "
        + "immediate access, and exclude the backups from lifecycle rules that archive";
    private const int FileBytesMax = 1 << 30, ExpectedBytesMax = 80 << 20;

    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(2), PauseMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan AttemptMax = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan OutageMax = TimeSpan.FromMinutes(10);

    // If the store has never answered, its address is probably wrong.
    private static readonly TimeSpan FirstAnswerMax = TimeSpan.FromSeconds(30);

    private readonly AmazonS3Client _s3;
    private readonly string _bucket;
    private readonly string _prefix;
    private readonly TimeProvider _time;
    private readonly BucketStoreSettings _settings;
    private readonly Action<string> _warn;
    private volatile bool _hasAnswered, _hasMadeMarker;
    private bool _hasWarnedOfArchive;

    public BackupBucket(string name, BucketStoreSettings settings, TimeProvider time, Action<string> warn)
    {
        (Name, _settings, _time, _warn) = (name.TrimEnd('/'), settings, time, warn);
        (_bucket, _prefix) = Split(name);
        _s3 = BucketStore.Connect(settings);
    }

    public string Name { get; }

    private string Host => new Uri(_s3.Config.ServiceURL).Authority;

    public static bool Is(string name) => name.StartsWith(Scheme, StringComparison.Ordinal);

    public static (string Bucket, string Prefix) Split(string name)
    {
        string[] path = name[Scheme.Length..].TrimEnd('/').Split('/');
        return (path[0], string.Join('/', path[1..]) + "/");
    }

    [SuppressMessage(
        "Security", "CA5351", Justification = "A bucket with a default retention refuses uploads without Content-MD5.")]
    public Task WriteAsync(string file, ReadOnlyMemory<byte> content, CancellationToken cancel)
    {
        ArraySegment<byte> bytes = MemoryMarshal.TryGetArray(content, out ArraySegment<byte> array) ? array : content.ToArray();
        string digest = Convert.ToBase64String(MD5.HashData(bytes));
        return RepeatAsync($"PUT {Name}/{file}", limit => _s3.PutObjectAsync(new PutObjectRequest
        {
            BucketName = _bucket, Key = _prefix + file, InputStream = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count), MD5Digest = digest,
            ContentType = "application/octet-stream", UseChunkEncoding = false, DisableDefaultChecksumValidation = true,
        }, limit), cancel);
    }

    public Task<byte[]?> ReadAsync(string file, CancellationToken cancel) => GetAsync(file, null, cancel);

    public Task<byte[]?> ReadAsync(string file, long offset, int length, CancellationToken cancel)
        => GetAsync(file, new ByteRange(offset, offset + length - 1), cancel);

    public async IAsyncEnumerable<StoredFile> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancel)
    {
        var request = new ListObjectsV2Request { BucketName = _bucket, Prefix = _prefix + prefix };
        for (bool goesOn = true; goesOn;)
        {
            ListObjectsV2Response page = await RepeatAsync($"LIST {Name}/{prefix}", limit => _s3.ListObjectsV2Async(request, limit), cancel);
            goesOn = page.IsTruncated == true;

            // A prune that took half a listing for the whole would delete what the other snapshots need.
            if (goesOn && (string.IsNullOrEmpty(page.NextContinuationToken) || page.NextContinuationToken == request.ContinuationToken))
                throw new StartupException($"{Host} returned a truncated listing of {Name}/{prefix} without a new continuation token; use a store that supports ListObjectsV2", ExitCode.Refused);
            request.ContinuationToken = page.NextContinuationToken;
            WarnOfArchive(page);
            foreach (S3Object found in (page.S3Objects ?? []).Where(one => one.Key.StartsWith(_prefix, StringComparison.Ordinal) && one.Key[^1] != '/'))
                yield return new StoredFile(found.Key[_prefix.Length..], found.Size ?? 0, found.LastModified?.ToUniversalTime() ?? _time.GetUtcNow());
        }
    }

    public async Task DeleteAsync(string file, CancellationToken cancel)
    {
        DeleteObjectResponse response = await RepeatAsync(
            $"DELETE {Name}/{file}", limit => _s3.DeleteObjectAsync(_bucket, _prefix + file, limit), cancel);

        // While versioning is suspended, the null marker replaces the file.
        if (response is { DeleteMarker: "true", VersionId: not "null" })
            _hasMadeMarker = true;
    }

    // A dry run has made no delete marker, so it needs the setting.
    public async Task<bool> KeepsDeletedAsync(CancellationToken cancel) => _hasMadeMarker || await RepeatAsync(
        $"GET {Name}?versioning", async limit =>
        {
            try
            {
                return (await _s3.GetBucketVersioningAsync(_bucket, limit)).VersioningConfig?.Status == VersionStatus.Enabled;
            }
            catch (AmazonServiceException)
            {
                // The key need not have this permission, and some stores have no versioning.
                return false;
            }
        }, cancel);

    public void Dispose() => _s3.Dispose();

    private void WarnOfArchive(ListObjectsV2Response page)
    {
        if (page.S3Objects?.Find(one => one.StorageClass?.Value is "GLACIER" or "DEEP_ARCHIVE") is { } archived
            && !Interlocked.Exchange(ref _hasWarnedOfArchive, true))
        {
            _warn($"{Name} has files in the storage class {archived.StorageClass.Value}, which a "
                + $"restore cannot read, and new snapshots may build on them; {ArchiveAdvice}");
        }
    }

    private Task<byte[]?> GetAsync(string file, ByteRange? range, CancellationToken cancel) => RepeatAsync($"GET {Name}/{file}", async limit =>
    {
        try
        {
            using GetObjectResponse answer = await _s3.GetObjectAsync(new GetObjectRequest { BucketName = _bucket, Key = _prefix + file, ByteRange = range }, limit);
            if (range is not null && answer.HttpStatusCode != HttpStatusCode.PartialContent && (range.Start > 0 || answer.ContentLength > range.End + 1))
                throw new StartupException($"{Host} ignores the range in a GET of {Name}/{file}; use a store that supports range requests", ExitCode.Refused);
            using var content = new MemoryStream((int)Math.Clamp(answer.ContentLength, 0, ExpectedBytesMax));
            byte[] buffer = new byte[1 << 16];
            for (int count; (count = await answer.ResponseStream.ReadAsync(buffer, limit)) > 0;)
            {
                if (content.Length + count > FileBytesMax)
                    throw new StartupException(
                        $"{Name}/{file} is too large to be a backup file; check the location", ExitCode.Refused);
                content.Write(buffer, 0, count);
            }

            return content.Length == content.Capacity ? content.GetBuffer() : content.ToArray();
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
        {
            return null;
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return [];
        }
    }, cancel);

    private static bool Passes(AmazonServiceException error) => error.ErrorCode == "RequestTimeout"
        || (int)error.StatusCode is >= 500 or 408 or 429;

    private async Task<T> RepeatAsync<T>(string what, Func<CancellationToken, Task<T>> send, CancellationToken cancel)
    {
        long? failedAt = null;
        for (int attempt = 1; ; attempt++)
        {
            string why;
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(AttemptMax);
            try
            {
                T result = await send(limit.Token);
                _hasAnswered = true;
                return result;
            }
            catch (AmazonServiceException error) when (error.StatusCode >= HttpStatusCode.MultipleChoices)
            {
                _hasAnswered = true;
                string code = string.Concat((error.ErrorCode ?? "").Where(char.IsAsciiLetterOrDigit).Take(64));
                why = $"{(int)error.StatusCode} {code}".TrimEnd();
                if (code == "InvalidObjectState")
                {
                    throw new StartupException(
                        $"{Host} rejected {what} ({why}), because the file is in an archive storage class; {ArchiveAdvice}",
                        ExitCode.Refused);
                }

                if (!Passes(error))
                {
                    throw new StartupException(
                        $"{Host} rejected {what} ({why}); check the bucket, the region, and the permissions of the access key",
                        ExitCode.Refused);
                }
            }
            catch (Exception error) when (!cancel.IsCancellationRequested
                && error is AmazonServiceException or AmazonClientException
                or HttpRequestException or IOException or OperationCanceledException or TimeoutException)
            {
                why = error is OperationCanceledException
                    ? "timed out" : error.GetBaseException().Message;
            }

            failedAt ??= _time.GetTimestamp();
            if (_time.GetElapsedTime(failedAt.Value) >= (_hasAnswered ? OutageMax : FirstAnswerMax))
            {
                string advice = _hasAnswered
                    ? "try again when the store is available"
                    : $"check {_settings.EndpointSetting}, {_settings.CaSetting} and HTTPS_PROXY";
                throw new StartupException($"{what} at {Host} failed {attempt} times ({why}); {advice}", ExitCode.Unreachable);
            }

            if (attempt == 1 && _hasAnswered)
                _warn($"{what} at {Host} failed ({why}); retrying for up to {OutageMax.TotalMinutes} minutes");
            await Task.Delay(ExponentialBackoff.Delay(attempt - 1, FirstPause, PauseMax), _time, cancel);
        }
    }
}
