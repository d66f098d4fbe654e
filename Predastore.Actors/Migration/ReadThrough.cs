using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Migration;

/// <summary>
/// Asks the old store for what a client's request needs now. If that fails, the client gets 503 and never 404. Thread-safe.
/// </summary>
internal sealed class ReadThrough(MigrationMetadata rows, KeyScan walk, VersionFetcher filler, TimeProvider time)
{
    public const string NotComeYet = "This bucket is being moved in, and what the request needs has not come yet. Try again.";

    private const int RequestsMax = 128;
    private const int FillsMax = 8;
    private const int KeyPageRows = 100;
    private static readonly TimeSpan RequestMax = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan FillPause = TimeSpan.FromMilliseconds(200);

    private readonly Permits _requests = new(RequestsMax);
    private readonly Dictionary<(ulong Bucket, string Key, ulong Stamp), Task> _fills = [];

    public TimeProvider Time => time;

    /// <summary>What a client is told of a fault of the old store. Only administrators see the store's own words.</summary>
    public static StoreException Refusal(RemoteStoreException fault) => new(StoreFailure.Unavailable, fault.Message, fault)
    {
        Advice = "This bucket is being moved in, and " + fault.Fault switch
        {
            RemoteStoreFault.Unusable => "the old store does not answer. Try again later.",
            RemoteStoreFault.NeedsKey => "this version needs the key of its client. After the cut, read it once with that key.",
            _ => "the old store does not give this version. Ask the administrator.",
        },
    };

    /// <summary>Runs the part of a request that needs the old store, within its time.</summary>
    public async Task<T> WithinAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken cancel)
    {
        using var limit = new Deadline(RequestMax, time, cancel);
        try
        {
            using IDisposable permit = await _requests.TakeAsync(1, limit.Token).ConfigureAwait(false);
            return await work(limit.Token).ConfigureAwait(false);
        }
        catch (RemoteStoreException fault)
        {
            throw Refusal(fault);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new StoreException(StoreFailure.Busy, "The old store is too slow for a request that needs it.")
            {
                Advice = NotComeYet,
            };
        }
    }

    /// <summary>As above, without a result.</summary>
    public Task WithinAsync(Func<CancellationToken, Task> work, CancellationToken cancel) => WithinAsync(
        async limit =>
        {
            await work(limit).ConfigureAwait(false);
            return true;
        },
        cancel);

    /// <summary>Meets needs, and notes that in <paramref name="walked"/>.</summary>
    /// <param name="bucket">Its name.</param>
    /// <param name="needs">As a query or command has answered.</param>
    /// <param name="walked">Of a query; null for a command, which relies on rows alone.</param>
    /// <param name="pageRows">Of a walk; 0 for one key.</param>
    /// <param name="cancel">Ends it.</param>
    public async Task MeetAsync(
        string bucket, IEnumerable<MigrationNeed> needs, Walked? walked, int pageRows, CancellationToken cancel)
    {
        if (await rows.FindAsync(bucket, cancel).ConfigureAwait(false) is { } source)
            await Task.WhenAll(needs.Select(need => MeetAsync(source, need, walked, pageRows, cancel))).ConfigureAwait(false);
    }

    /// <summary>True if the bucket is not cut, and the old store lacks the key too.</summary>
    public async Task<bool> IsMissingAsync(string bucket, string key, CancellationToken cancel)
        => await rows.FindAsync(bucket, cancel).ConfigureAwait(false) is { IsCut: false } source
            && await source.Old.FindAsync(bucket, key, cancel).ConfigureAwait(false) is null or { DeleteMarker: true };

    /// <summary>A range of a remote version, straight from the old store; null if the move has ended.</summary>
    public async Task<Stream?> ReadAsync(QueryResult found, long offset, long length, CancellationToken cancel)
    {
        if (await rows.FindAsync(found.Bucket.Name, cancel).ConfigureAwait(false) is not { } source)
            return null;
        ListedVersion listed = ListedVersion.Of(found.Version);
        Stream body = await source.Old.ReadAsync(source.NameOf(listed), offset, length, cancel).ConfigureAwait(false);

        // What is read once is often read again. Under a byte limit it keeps its turn.
        if (source.Move.BytesPerSecond == 0)
            _ = BeginFill(source, listed);
        return new CheckedBody(body, length, ChecksumAlgorithm.ChecksumNone, hashes: false);
    }

    /// <summary>
    /// Fetches the bytes of a remote version, or waits a moment for whoever does. That goes on if the client gives up.
    /// </summary>
    public async Task FillAsync(QueryResult found, CancellationToken cancel)
    {
        if (await rows.FindAsync(found.Bucket.Name, cancel).ConfigureAwait(false) is not { } source)
            return;
        await (BeginFill(source, ListedVersion.Of(found.Version)) ?? Task.Delay(FillPause, time, cancel)).WaitAsync(cancel)
            .ConfigureAwait(false);
    }

    /// <summary>As above, with the key of a client. Only after the cut, because nobody could read the headers again.</summary>
    public async Task FillAsync(GetVersion query, ClientKey key, CancellationToken cancel)
    {
        ClientKey? unused = key;
        try
        {
            var named = new GetVersion(query) { WithData = true, PartNumber = 0 };
            QueryResult found = await rows.PeekAsync(new Query { GetVersion = named }, cancel).ConfigureAwait(false);
            if (found.Version?.Remote is null
                || await rows.FindAsync(query.Bucket, cancel).ConfigureAwait(false) is not { IsCut: true } source)
                return;
            unused = null;
            await (BeginFill(source with { Key = key }, ListedVersion.Of(found.Version)) ?? Task.CompletedTask).WaitAsync(cancel)
                .ConfigureAwait(false);
        }
        finally
        {
            unused?.Dispose();
        }
    }

    // Null if too many are running. A fault is met again by the job, which reports it.
    private Task? BeginFill(BucketSource source, ListedVersion listed)
    {
        lock (_fills)
        {
            foreach (var ended in _fills.Where(one => one.Value.IsCompleted).ToList())
            {
                _ = ended.Value.Exception;
                _fills.Remove(ended.Key);
            }

            (ulong, string, ulong) name = (source.Bucket.Id, listed.Key, listed.Stamp);
            if (!_fills.TryGetValue(name, out Task? running) && _fills.Count < FillsMax)
                return _fills[name] = RunAsync();
            source.Key?.Dispose();
            return running;
        }

        async Task RunAsync()
        {
            using ClientKey? key = source.Key;
            await filler.FillAsync(source, listed, static _ => Task.CompletedTask, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private async Task MeetAsync(BucketSource source, MigrationNeed need, Walked? walked, int pageRows, CancellationToken cancel)
    {
        if (need.Headers is { } listed)
        {
            try
            {
                await filler.ReadHeadersAsync(source, listed, cancel).ConfigureAwait(false);
            }
            catch (RemoteStoreException fault) when (fault.Fault == RemoteStoreFault.Gone && walked is { Ranges.Count: > 0 })
            {
                // A client of the old store has just replaced it.
                walked.Ranges.Clear();
                walked.Probed = false;
            }
        }
        else if (need.Probe.Length > 0)
        {
            if (await walk.ProbeAsync(source, need.Probe, keepsMiss: walked is null, cancel).ConfigureAwait(false)
                && walked is not null)
                walked.Probed = true;
        }
        else
        {
            var page = new ScanPage(need.Prefix, need.After, pageRows > 0 ? pageRows : KeyPageRows);
            if (await walk.StepAsync(source, page, cancel).ConfigureAwait(false) is { } range && !source.IsCut)
                walked?.Ranges.Add(range);
        }
    }
}
