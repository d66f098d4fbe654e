using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;

namespace Predastore.Http.Minio.Volume;

/// <summary>A page of keys.</summary>
/// <param name="Keys">In S3's order. It includes the remains of deleted keys, which have no versions.</param>
/// <param name="Last">The page covers all keys up to this one; null on the last page.</param>
/// <param name="Newest">The latest change of a file or directory in the range, in ticks.</param>
/// <param name="Silent">Why a drive has not listed its keys; null if all have.</param>
internal sealed record StoredPage(IReadOnlyList<StoredKey> Keys, string? Last, long Newest, string? Silent)
{
    /// <summary>
    /// True if MinIO has created the bucket again while it is converted. The page lacks the objects of that one.
    /// </summary>
    public bool HasNewBucket { get; init; }
}

/// <summary>
/// Reads the buckets and keys of a stopped MinIO from all its drives. Invariant: a key counts as absent only if every pool is
/// there, and each set that could have it has a quorum. Members throw <see cref="MinioVolumeException"/>. Thread-safe.
/// </summary>
/// <param name="calls">Reaches the drives.</param>
/// <param name="shape">Null to read only a sample: the drives of this host, without a vote.</param>
internal sealed class MinioStore(DriveCalls calls, MinioShape? shape)
{
    private const int SetPageKeysMin = 16;

    public DriveCalls Calls => calls;

    /// <summary>The buckets that a quorum of drives may have, and the conversions that any drive has recorded.</summary>
    public async Task<(string[] Buckets, BucketConversion[] Conversions)> ListBucketsAsync(CancellationToken cancel)
    {
        var request = new DriveRequest { ListBuckets = true };
        SetAnswer[] answers = await AskAsync(map => map.Sets, request, isStrict: true, cancel);
        IEnumerable<string> buckets = answers.SelectMany(answer => answer.Responses.SelectMany(response => response.Buckets)
            .CountBy(name => name)
            .Where(votes => shape is null || (votes.Value + answer.Denies.Count(denies => !denies)) * 2 >= answer.Set.Length)
            .Select(votes => votes.Key));
        IEnumerable<BucketConversion> records = answers.SelectMany(answer => answer.Responses).SelectMany(one => one.Conversions);
        return ([.. buckets.Distinct().Order(StringComparer.Ordinal)], [.. records.Distinct()]);
    }

    /// <summary>Merges a page of each drive. It has about so many keys, or none although more follow.</summary>
    public async Task<StoredPage> ListAsync(string bucket, string prefix, string after, int limit, CancellationToken cancel)
    {
        int sets = (await calls.MapAsync(cancel)).Pools.Select(pool => pool.Count).DefaultIfEmpty(1).Min();
        uint keysOfSet = (uint)Math.Max(limit / sets, Math.Min(limit, SetPageKeysMin));
        var listing = new DriveListing { Prefix = prefix, After = after, Limit = keysOfSet };
        SetAnswer[] answers = await AskAsync(map => map.Sets, new() { Bucket = bucket, List = listing }, isStrict: true, cancel);
        DriveResponse[] all = [.. answers.SelectMany(answer => answer.Responses)];
        var order = Comparer<string>.Create(KeyRange.Compare);
        string? last = all.Where(response => response.HasLast).Select(response => response.Last).Min(order);
        SortedDictionary<string, List<SetFiles>> keys = new(order);
        foreach (SetAnswer answer in answers)
        {
            foreach ((string key, KeyFile?[] files) in answer.FilesByKey())
            {
                if (last is null || order.Compare(key, last) <= 0)
                    (keys.GetValueOrDefault(key) ?? (keys[key] = [])).Add(new SetFiles(answer.Set, files, answer.Denies));
            }
        }

        return new StoredPage(
            [.. keys.Select(key => new StoredKey(key.Key, key.Value, shape is null))], last,
            all.Select(one => one.Newest).DefaultIfEmpty().Max(),
            Array.Find(all, response => response.Failure.Length > 0)?.Failure)
        {
            HasNewBucket = all.Any(response => response.HasNewBucket),
        };
    }

    /// <summary>All keys that have a prefix.</summary>
    public async IAsyncEnumerable<StoredPage> PagesAsync(
        string bucket, string prefix, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancel)
    {
        for (string? after = ""; after is not null;)
        {
            StoredPage page = await ListAsync(bucket, prefix, after, 1000, cancel);
            yield return page;
            after = page.Last;
        }
    }

    /// <summary>Finds one key by its hash, without a listing.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="key">The key.</param>
    /// <param name="isStrict">False to read what the drives still have of a version that is known to exist.</param>
    /// <param name="cancel">Cancels the read.</param>
    public async Task<StoredKey> ReadKeyAsync(string bucket, string key, bool isStrict, CancellationToken cancel)
    {
        SetAnswer[] answers = await AskAsync(map => map.SetsOf(key), new() { Bucket = bucket, ReadKey = key }, isStrict, cancel);
        return new StoredKey(key, [.. answers.Select(answer => new SetFiles(
            answer.Set, Array.ConvertAll(answer.Responses, response => response.Files.FirstOrDefault()), answer.Denies))]);
    }

    private async Task<SetAnswer[]> AskAsync(
        Func<DriveMap, IEnumerable<DriveSlot[]>> sets, DriveRequest request, bool isStrict, CancellationToken cancel)
    {
        DriveMap map = await calls.MapAsync(cancel);
        if (shape is not null && (map.Pools.Count < shape.Pools || sets(map).Any(set => shape.SpareOf(set) < 0)))
            map = await calls.FreshMapAsync(cancel);
        if (map.Pools.Count < (isStrict ? shape?.Pools ?? 1 : 1))
            throw Offline(map.Pools.Count == 0 ? "no drive of MinIO is online" : "a whole pool of MinIO is offline", map, null);
        SetAnswer[] answers = await Task.WhenAll(sets(map)
            .Where(set => shape is not null || set.Any(drive => drive.Host is not null))
            .Select(async set => new SetAnswer(set, await calls.CallAllAsync(set, request, cancel))));
        foreach (SetAnswer answer in answers.Where(_ => isStrict))
        {
            int needed = shape is null ? 1 : answer.Set.Length - shape.ParityOf(answer.Set.Length);
            if (answer.Denies.Count(denies => denies) is var count && count < needed)
            {
                throw Offline(
                    $"only {count} of the {answer.Set.Length} drives of an erasure set can be read, and {needed} are needed",
                    map, answer);
            }
        }

        return answers.SelectMany(answer => answer.Responses).All(one => one.LacksBucket || one.Failure.Length > 0)
            && answers.Any(answer => answer.Responses.Any(one => one.LacksBucket))
            ? throw new MinioVolumeException($"the directory of the bucket {request.Bucket} is missing on MinIO's drives")
            : answers;
    }

    private static MinioVolumeException Offline(string problem, DriveMap map, SetAnswer? answer)
    {
        string? cause = map.Refusals.Concat(map.Failures)
            .Concat(answer?.Responses.Select(response => response.Failure)
                .OrderBy(text => text.EndsWith("offline", StringComparison.Ordinal)) ?? Enumerable.Empty<string>())
            .FirstOrDefault(text => text.Length > 0);
        string advised = $"{problem}{(cause is null ? "" : $" ({cause})")}; mount MinIO's drives, and start each of their hosts "
            + "with --import-minio";
        return new(answer is { Set: [{ Host: not null }] } && cause is not null ? cause : advised) { IsOutage = true };
    }

    private sealed record SetAnswer(DriveSlot[] Set, DriveResponse[] Responses)
    {
        // A drive without the bucket's directory has missed its creation, unless the whole set lacks it.
        public bool[] Denies { get; } =
        [
            .. Responses.Select((response, place) => response.Failure.Length == 0 && Set[place].IsComplete
                && (!response.LacksBucket || Responses.All(other => other.LacksBucket || other.Failure.Length > 0))),
        ];

        public Dictionary<string, KeyFile?[]> FilesByKey()
        {
            Dictionary<string, KeyFile?[]> keys = [];
            foreach ((int place, DriveResponse response) in Responses.Index())
            {
                foreach (KeyFile file in response.Files)
                    (keys.GetValueOrDefault(file.Key) ?? (keys[file.Key] = new KeyFile?[Set.Length]))[place] = file;
            }

            return keys;
        }
    }
}
