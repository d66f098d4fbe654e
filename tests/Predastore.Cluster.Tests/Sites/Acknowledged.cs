using System.Collections.Concurrent;
using System.Text;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Sites;

/// <summary>Changes a versioned bucket in many ways, and remembers what was acknowledged, and when. Thread-safe.</summary>
internal sealed class Acknowledged(string bucket, int seed)
{
    private const int Keys = 500;

    // By "key id". A version leaves before its deletion is sent, because that may happen without a response.
    private readonly ConcurrentDictionary<string, (DateTimeOffset At, string? ETag)> _written = [];
    private readonly ConcurrentDictionary<string, DateTimeOffset> _deleted = [];
    private readonly ConcurrentQueue<string> _oldest = [];

    public int Count => _written.Count + _deleted.Count;

    /// <returns>True if the change was acknowledged.</returns>
    public async Task<bool> StepAsync(LeanClient client, long number)
    {
        Random random = Seeded.From(seed, number);
        (int kind, string key) = (random.Next(100), $"k{random.Next(Keys)}");
        if (kind < 20 && _oldest.TryDequeue(out string? name))
            return await (kind < 10 ? DeleteAsync(client, name) : TagAsync(client, name, number));
        Reply reply = kind < 30
            ? await client.SendAsync(HttpMethod.Delete, bucket, key)
            : await client.PutAsync(bucket, key, $"{number}", kind == 99 ? 400_000 : kind > 95 ? 70_000 : 1000);
        if (!reply.IsOk)
            return false;
        _written[$"{key} {reply.VersionId}"] = (DateTimeOffset.UtcNow, reply.ETag);
        if (reply.ETag is not null)
            _oldest.Enqueue($"{key} {reply.VersionId}");
        return true;
    }

    /// <summary>
    /// Fails unless a site has each write that was acknowledged before a time, and nothing that was deleted by then.
    /// </summary>
    /// <param name="site">The site.</param>
    /// <param name="writesUntil">For writes.</param>
    /// <param name="deletionsUntil">For deletions.</param>
    /// <returns>How many later writes it lacks, and how many later deletions and delete markers.</returns>
    public async Task<(int Lacks, int Keeps)> RequireAsync(Site site, DateTimeOffset writesUntil, DateTimeOffset deletionsUntil)
    {
        Dictionary<string, S3ObjectVersion> there = await site.VersionsAsync(bucket);
        var lacking = _written.Where(one => !there.TryGetValue(one.Key, out S3ObjectVersion? version)
            || (version.IsDeleteMarker == true ? null : version.ETag) != one.Value.ETag).ToList();
        var kept = _deleted.Where(one => there.ContainsKey(one.Key)).ToList();
        Assert.NotEmpty(_written);

        // A delete marker counts as a deletion, because a rejoin undoes both.
        int markers = lacking.Count(one => one.Value.ETag is null);
        Assert.Empty(lacking.Where(one => one.Value.At < (one.Value.ETag is null ? deletionsUntil : writesUntil))
            .Select(one => $"lost: {one.Key}, of {one.Value.At:O}"));
        Assert.Empty(kept.Where(one => one.Value < deletionsUntil).Select(one => $"back: {one.Key}, deleted {one.Value:O}"));
        return (lacking.Count - markers, kept.Count + markers);
    }

    public Task RequireAllAsync(Site site) => RequireAsync(site, DateTimeOffset.MaxValue, DateTimeOffset.MaxValue);

    private async Task<bool> DeleteAsync(LeanClient client, string name)
    {
        _written.TryRemove(name, out _);
        return (await client.SendAsync(HttpMethod.Delete, bucket, name.Split(' ')[0], $"versionId={name.Split(' ')[1]}")).IsOk
            && _deleted.TryAdd(name, DateTimeOffset.UtcNow);
    }

    private async Task<bool> TagAsync(LeanClient client, string name, long number) => (await client.SendAsync(
        HttpMethod.Put, bucket, name.Split(' ')[0], $"tagging=&versionId={name.Split(' ')[1]}",
        Encoding.UTF8.GetBytes($"<Tagging><TagSet><Tag><Key>step</Key><Value>{number}</Value></Tag></TagSet></Tagging>"))).IsOk;
}
