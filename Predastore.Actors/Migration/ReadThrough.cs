using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Migration;

/// <summary>
/// Fetches from the source what a client request needs right now, with bounded time and concurrency. If that fails, the client
/// gets 503 and never 404. Thread-safe.
/// </summary>
internal sealed class ReadThrough(
    MigrationMetadata metadata, KeyScan scan, VersionFetcher fetcher, IMigrationCluster? cluster, TimeProvider time)
{
    public const string NotCopiedYet = "This bucket is being migrated, and the request needs data that has not been copied yet. "
        + "Try again.";

    private const int RequestsMax = 128;
    private const int FetchesMax = 8;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan FetchRetryDelay = TimeSpan.FromMilliseconds(200);

    private readonly Permits _requests = new(RequestsMax);
    private readonly Dictionary<(ulong Bucket, string Key, ulong Stamp), Task> _fetches = [];

    public TimeProvider Time => time;

    /// <summary>
    /// Converts an error of the source into one for the client. Only administrators see the source's own message.
    /// </summary>
    public static StoreException Refusal(RemoteStoreException error) => new(StoreFailure.Unavailable, error.Message, error)
    {
        Advice = "This bucket is being migrated, and " + error.Fault switch
        {
            RemoteStoreFault.Unusable => "the source does not respond. Try again later.",
            RemoteStoreFault.NeedsKey => "this version needs its SSE-C key. After the cutover, read it once with that key.",
            _ => "this version cannot be read from the source. Contact the administrator.",
        },
    };

    /// <summary>Runs the part of a request that needs the source, under the concurrency limit and the timeout.</summary>
    public async Task<T> RunLimitedAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken cancel)
    {
        using var deadline = new Deadline(RequestTimeout, time, cancel);
        try
        {
            using IDisposable permit = await _requests.TakeAsync(1, deadline.Token).ConfigureAwait(false);
            return await work(deadline.Token).ConfigureAwait(false);
        }
        catch (RemoteStoreException error)
        {
            throw Refusal(error);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new StoreException(StoreFailure.Busy, "The source of the migration did not respond in time.")
            {
                Advice = NotCopiedYet,
            };
        }
    }

    /// <summary>The same, for work without a result.</summary>
    public Task RunLimitedAsync(Func<CancellationToken, Task> work, CancellationToken cancel) => RunLimitedAsync(
        async deadline =>
        {
            await work(deadline).ConfigureAwait(false);
            return true;
        },
        cancel);

    /// <summary>
    /// Imports what the state machine needs, and records in <paramref name="compared"/> what has been compared.
    /// </summary>
    /// <param name="bucket">The bucket name.</param>
    /// <param name="needs">From the result of a query or command.</param>
    /// <param name="compared">Sent with the retry of a query; null for a command, which relies on the rows alone.</param>
    /// <param name="pageRows">The page size for a listing; 0 if only one key is needed.</param>
    /// <param name="cancel">Cancels the import.</param>
    public async Task ResolveNeedsAsync(
        string bucket, IEnumerable<MigrationNeed> needs, Walked? compared, int pageRows, CancellationToken cancel)
    {
        if (await metadata.FindAsync(bucket, cancel).ConfigureAwait(false) is { } source)
            await Task.WhenAll(needs.Select(need => ResolveNeedsAsync(source, need, compared, pageRows, cancel)))
                .ConfigureAwait(false);
    }

    /// <summary>Answers a query with headers from the source, which cannot be stored. Null if the version has changed.</summary>
    public async Task<QueryResult?> WithSourceHeadersAsync(GetVersion query, ListedVersion listed, CancellationToken cancel)
    {
        if (await metadata.FindAsync(query.Bucket, cancel).ConfigureAwait(false) is not { } source)
            return null;
        VersionRow headers = await VersionFetcher.PeekHeadersAsync(source, listed, cancel).ConfigureAwait(false);
        var known = new Query { GetVersion = new GetVersion(query) { Known = true } };
        QueryResult found = await metadata.Store.QueryAsync(known, cancel).ConfigureAwait(false);
        if (found is not { Code: ResultCode.ResultOk, Version: { } row } || !Stamp.IsImported(row.Position)
            || ListedVersion.Of(row).Stamp != listed.Stamp)
            return null;

        // A client may have changed final headers since.
        if (row.Headers != HeadersRead.HeadersFinal)
            row.TakeHeadersOf(headers);
        return found;
    }

    /// <summary>True if the bucket has not been cut over, and the source lacks the key too.</summary>
    public async Task<bool> IsMissingAsync(string bucket, string key, CancellationToken cancel)
        => await metadata.FindAsync(bucket, cancel).ConfigureAwait(false) is { IsCutOver: false } source
            && await source.Client.FindAsync(bucket, key, cancel).ConfigureAwait(false) is null or { DeleteMarker: true };

    /// <summary>Streams a range of a version straight from the source. Returns null if the migration has ended.</summary>
    public async Task<Stream?> ReadAsync(QueryResult found, long offset, long length, CancellationToken cancel)
    {
        if (await metadata.FindAsync(found.Bucket.Name, cancel).ConfigureAwait(false) is not { } source)
            return null;
        ListedVersion listed = ListedVersion.Of(found.Version);
        Stream body = await source.Client.ReadAsync(source.VersionOf(listed), offset, length, cancel).ConfigureAwait(false);

        // What is read once is often read again, so fetch it now.
        // With limited bandwidth or space it waits for the background job.
        if (source.Migration.BytesPerSecond == 0 && !source.Client.IsOnDrives && cluster is not { IsNearlyFull: true })
            _ = StartFetch(source, listed);
        return new CheckedBody(body, length, ChecksumAlgorithm.ChecksumNone, hashes: false);
    }

    /// <summary>
    /// Fetches the data of a version or joins a running fetch, and only pauses if too many are running. The fetch continues if
    /// the client gives up.
    /// </summary>
    public async Task FetchDataAsync(QueryResult found, CancellationToken cancel)
    {
        if (await metadata.FindAsync(found.Bucket.Name, cancel).ConfigureAwait(false) is not { } source)
            return;
        Task fetch = StartFetch(source, ListedVersion.Of(found.Version)) ?? Task.Delay(FetchRetryDelay, time, cancel);
        try
        {
            await fetch.WaitAsync(cancel).ConfigureAwait(false);
        }
        catch (RemoteStoreException)
        {
            if (await IsRemoteAsync(found, cancel).ConfigureAwait(false))
                throw;
        }
    }

    /// <summary>False if a version no longer needs the source. Its files there may then have been deleted.</summary>
    public async Task<bool> IsRemoteAsync(QueryResult found, CancellationToken cancel)
    {
        var get = new GetVersion
        {
            Bucket = found.Bucket.Name,
            Key = found.Version.Key,
            VersionId = VersionId.Format(found.Version),
            WithData = true,
        };
        return await metadata.QueryLocalAsync(new Query { GetVersion = get }, cancel).ConfigureAwait(false)
            is { Version.Remote: not null };
    }

    /// <summary>
    /// Fetches a version with a client's SSE-C key, and disposes the key. This works only after the cutover, because the headers
    /// of an earlier fetch would have to be read again, which needs the key.
    /// </summary>
    public async Task FetchDataAsync(GetVersion query, ClientKey key, CancellationToken cancel)
    {
        ClientKey? unused = key;
        try
        {
            var withData = new GetVersion(query) { WithData = true, PartNumber = 0 };
            QueryResult found = await metadata.QueryLocalAsync(new Query { GetVersion = withData }, cancel).ConfigureAwait(false);
            if (found.Version?.Remote is null
                || await metadata.FindAsync(query.Bucket, cancel).ConfigureAwait(false) is not { IsCutOver: true } source)
                return;
            unused = null;
            if (StartFetch(source with { Key = key }, ListedVersion.Of(found.Version)) is { } fetch)
                await fetch.WaitAsync(cancel).ConfigureAwait(false);
        }
        finally
        {
            unused?.Dispose();
        }
    }

    // Returns null if too many fetches are running. Errors are dropped: the background job hits them again, and reports them.
    private Task? StartFetch(BucketSource source, ListedVersion listed)
    {
        lock (_fetches)
        {
            foreach (var completed in _fetches.Where(one => one.Value.IsCompleted).ToList())
            {
                _ = completed.Value.Exception;
                _fetches.Remove(completed.Key);
            }

            (ulong, string, ulong) id = (source.Bucket.Id, listed.Key, listed.Stamp);
            if (!_fetches.TryGetValue(id, out Task? running) && _fetches.Count < FetchesMax)
                return _fetches[id] = RunAsync();
            source.Key?.Dispose();
            return running;
        }

        async Task RunAsync()
        {
            using ClientKey? key = source.Key;
            await fetcher.FetchDataAsync(source, listed, static _ => Task.CompletedTask, CancellationToken.None)
                .ConfigureAwait(false);
        }
    }

    private async Task ResolveNeedsAsync(
        BucketSource source, MigrationNeed need, Walked? compared, int pageRows, CancellationToken cancel)
    {
        if (need.Headers is { } listed)
        {
            try
            {
                await fetcher.ReadHeadersAsync(source, listed, cancel).ConfigureAwait(false);
            }
            catch (RemoteStoreException error) when (error.Fault == RemoteStoreFault.Gone && compared is { Ranges.Count: > 0 })
            {
                // A client of the source has just replaced the version, so the key must be compared again.
                compared.Ranges.Clear();
                compared.Probed = false;
            }
        }
        else if (need.Probe.Length > 0)
        {
            if (await scan.ProbeAsync(source, need.Probe, recordsAbsence: compared is null, cancel).ConfigureAwait(false)
                && compared is not null)
                compared.Probed = true;
        }
        else
        {
            var page = new ScanPage(need.Prefix, need.After, pageRows > 0 ? pageRows : KeyScan.KeyPageRows)
            {
                IsForOneKey = pageRows == 0 && need is { Prefix.Length: > 0, After: "" },
            };
            if (await scan.StepAsync(source, page, cancel).ConfigureAwait(false) is { } range && !source.IsCutOver)
                compared?.Ranges.Add(range);
        }
    }
}
