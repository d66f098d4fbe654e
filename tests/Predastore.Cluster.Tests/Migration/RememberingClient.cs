using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>
/// A program with a folder of its own. It keeps version ids and ETags, and knows what each read and listing must give.
/// </summary>
internal sealed class RememberingClient(string bucket, int number, int keys)
{
    private readonly Random _random = new(number);
    private readonly SortedDictionary<string, (string Text, string Etag)> _current = new(StringComparer.Ordinal);
    private readonly List<(string Key, string Id, string Text, string Etag)> _versions = [];

    public int Steps { get; private set; }

    private string Folder => $"{number}/";

    /// <summary>Only writes and deletes.</summary>
    public async Task FillAsync(AmazonS3Client s3, int steps)
    {
        for (int step = 0; step < steps; step++, Steps++)
            await (_random.Next(8) == 0 ? DeleteAsync(s3, AnyKey()) : WriteAsync(s3, AnyKey()));
    }

    public async Task WorkAsync(AmazonS3Client s3, Func<int, bool> goesOn)
    {
        for (int step = 0; goesOn(step); step++, Steps++)
        {
            string key = AnyKey();
            await (_random.Next(12) switch
            {
                0 => WriteAsync(s3, key),
                1 => DeleteAsync(s3, key),
                2 => WriteIfAsync(s3, key),
                3 or 4 => ListAsync(s3, key, 10),
                5 or 6 or 7 when _versions.Count > 0 => ReadAsync(s3, _versions[_random.Next(_versions.Count)]),
                _ => ReadAsync(s3, key),
            });
        }
    }

    public async Task CheckAllAsync(AmazonS3Client s3)
    {
        foreach (string[] page in _current.Keys.Prepend("").Chunk(1000))
            await ListAsync(s3, page[0], 1000);
        await SourceObjects.EachAsync(_current.Keys, key => ReadAsync(s3, key));
        await SourceObjects.EachAsync(_versions, version => ReadAsync(s3, version));
    }

    private string AnyKey() => $"{Folder}{_random.Next(keys)}";

    private async Task WriteAsync(AmazonS3Client s3, string key, Action<PutObjectRequest>? more = null)
    {
        string text = $"{key} at step {Steps}".PadRight(_random.Next(50) == 0 ? 200_000 : 100);
        PutObjectResponse put = await s3.WriteAsync(bucket, key, text, more);
        _current[key] = (text, put.ETag);
        if (put.VersionId is { } id)
            _versions.Add((key, id, text, put.ETag));
    }

    private async Task WriteIfAsync(AmazonS3Client s3, string key)
    {
        if (_current.TryGetValue(key, out (string Text, string Etag) now))
        {
            var refused = await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => WriteAsync(s3, key, put => put.IfNoneMatch = "*"));
            Assert.Equal("PreconditionFailed", refused.ErrorCode);
        }

        await WriteAsync(s3, key, put => (put.IfMatch, put.IfNoneMatch) = (now.Etag, now.Etag is null ? "*" : null));
    }

    private async Task DeleteAsync(AmazonS3Client s3, string key)
    {
        await s3.DeleteObjectAsync(bucket, key);
        _current.Remove(key);
    }

    private async Task ReadAsync(AmazonS3Client s3, string key)
        => Assert.Equal((key, _current.GetValueOrDefault(key).Text), (key, await s3.TextAsync(bucket, key)));

    private async Task ReadAsync(AmazonS3Client s3, (string Key, string Id, string Text, string Etag) version)
    {
        using GetObjectResponse got = await s3.GetObjectAsync(
            new GetObjectRequest { BucketName = bucket, Key = version.Key, VersionId = version.Id, EtagToMatch = version.Etag });
        using var reader = new StreamReader(got.ResponseStream);
        Assert.Equal(version, (got.Key, got.VersionId, await reader.ReadToEndAsync(), got.ETag));
    }

    private async Task ListAsync(AmazonS3Client s3, string after, int limit)
    {
        List<string> listed = [];
        var request = new ListObjectsV2Request { BucketName = bucket, Prefix = Folder, StartAfter = after, MaxKeys = limit };
        do
        {
            ListObjectsV2Response page = await s3.ListObjectsV2Async(request);
            listed.AddRange(page.S3Objects?.Select(one => $"{one.Key} {one.ETag}") ?? []);
            request.ContinuationToken = page.NextContinuationToken;
        }
        while (listed.Count < limit && request.ContinuationToken is not null);
        Assert.Equal(
            _current.Where(one => string.CompareOrdinal(one.Key, after) > 0).Take(limit)
                .Select(one => $"{one.Key} {one.Value.Etag}"),
            listed.Take(limit));
    }
}
