using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Admin;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;

namespace Predastore.Http.Migration;

/// <summary>
/// Finds the buckets that a source has and no migration covers. Its clients can create one at any time, and the source is usually
/// deleted afterwards. So the cutover, the finish and the report each ask again, and say so if they cannot.
/// </summary>
internal sealed class UnmigratedBuckets(Gate gate)
{
    // The report must not wait long for a source that has been turned off.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly MigrationRecords _records = new(gate);

    /// <summary>At most one warning for each source of the migrations.</summary>
    public async Task<string[]> WarningsAsync(IEnumerable<MigrationRow> migrations, CancellationToken cancel)
    {
        // The import of a volume takes all its buckets.
        IEnumerable<MigrationRow> sources = migrations
            .Where(migration => migration.Move.Remote != VolumeRemote.Name).DistinctBy(migration => migration.Move.Remote);
        string?[] warnings = await Task.WhenAll(sources.Select(one => WarningAsync(one.Move.Remote, one.Bucket, cancel)));
        return [.. warnings.OfType<string>()];
    }

    private async Task<string?> WarningAsync(string remote, string bucket, CancellationToken cancel)
    {
        const string Unknown = "The source may have buckets that are not being migrated.";
        using var timeout = new CancellationTokenSource(Timeout, gate.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancel, timeout.Token);
        try
        {
            using RemoteStore store = await _records.OpenSourceAsync(remote, cancel);
            IEnumerable<string> buckets = (await new RemoteBuckets(store.Connection).ListAsync(linked.Token)).Keys;
            string[] others = [.. buckets.Except((await _records.SelectAsync(remote, null, cancel))
                .Where(migration => !migration.Cancelled).Select(migration => migration.Bucket))];
            if (others.Length > 0)
            {
                return $"The source has buckets that are not being migrated: {RemoteResponse.QuoteAll(others)}. "
                    + $"'s3d admin migrate start --remote {remote}' adds them.";
            }

            await store.Health.RequireAsync(bucket, linked.Token);
            return null;
        }
        catch (AdminException error) when (error.Fault == AdminFault.NotFound)
        {
            return $"{Unknown} The remote {remote} has been removed, so it was not asked.";
        }
        catch (Exception error) when (error is RemoteStoreException or AdminException)
        {
            return $"{Unknown} {error.Message}";
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return $"{Unknown} The remote {remote} did not respond within {Timeout.TotalSeconds} s.";
        }
    }
}
