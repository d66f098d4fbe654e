using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>What becomes of a key that the source still has.</summary>
internal enum KeyFate
{
    Delete,

    /// <summary>A version has yet to be copied.</summary>
    Wait,

    /// <summary>A version cannot be read from the source. The report names it already.</summary>
    Failing,

    Keep,
}

/// <summary>The fate of a key, with a sentence that says why it is kept.</summary>
internal sealed record KeyVerdict(Leftover Key, KeyFate Fate, string Reason = "");

/// <summary>
/// Decides which keys of a page may be deleted at the source. A key goes only as a whole, and only if each of its versions was
/// deleted by a client, or has a proven copy whose shards have just been read back. In any doubt it stays. Thread-safe.
/// </summary>
internal sealed class ReclaimJudge(MigrationMetadata metadata, KeyScan scan, FetchTransfers transfers)
{
    private const int QueryVersionsMax = 200, ChecksAtOnce = 8;

    /// <summary>The verdict on each key. Null if the migration no longer deletes at its source.</summary>
    public async Task<KeyVerdict[]?> JudgeAsync(BucketSource source, IReadOnlyList<Leftover> keys, CancellationToken cancel)
    {
        List<CopyState> states = [];
        foreach (ListedVersion[] batch in keys.SelectMany(key => key.Versions.Append(new() { Key = key.Key }))
            .Chunk(QueryVersionsMax))
        {
            QueryResult result = await MatchAsync(source, batch, cancel).ConfigureAwait(false);
            if (result.Bucket?.Move?.Id != source.Migration.Move.Id || result.Moves.Copies.Count != batch.Length)
                return null;
            states.AddRange(result.Moves.Copies);
        }

        var verdicts = new KeyVerdict[keys.Count];
        using var turns = new SemaphoreSlim(ChecksAtOnce);
        int taken = 0;
        await Task.WhenAll(keys.Select((key, index) =>
        {
            List<CopyState> own = states.GetRange(taken, key.Versions.Count + 1);
            taken += own.Count;
            return JudgeInTurnAsync(index, own);
        })).ConfigureAwait(false);
        return verdicts;

        async Task JudgeInTurnAsync(int index, List<CopyState> own)
        {
            await turns.WaitAsync(cancel).ConfigureAwait(false);
            try
            {
                verdicts[index] = await JudgeAsync(source, keys[index], own, cancel).ConfigureAwait(false);
            }
            finally
            {
                turns.Release();
            }
        }
    }

    private Task<QueryResult> MatchAsync(BucketSource source, ListedVersion[] versions, CancellationToken cancel)
    {
        var query = new MatchLeftovers { Bucket = source.Bucket.Name, HasStaleDrives = source.Client.IsOnDrives };
        query.Versions.AddRange(versions);
        return metadata.QueryLocalAsync(new Query { MatchLeftovers = query }, cancel);
    }

    // There is one state for each version, and a last one for the key as a whole.
    private async Task<KeyVerdict> JudgeAsync(BucketSource source, Leftover key, List<CopyState> states, CancellationToken cancel)
    {
        if (states.IndexOf(CopyState.CopyUnknown) is >= 0 and int unknown)
            return await ImportAsync(source, key, key.Versions[unknown], cancel).ConfigureAwait(false);
        if (states.Contains(CopyState.CopyPending))
            return new(key, KeyFate.Wait);
        if (states.Contains(CopyState.CopyFailing))
            return new(key, KeyFate.Failing);
        if (key.Objection is { } objection)
            return new(key, KeyFate.Keep, objection);
        foreach ((ListedVersion version, CopyState state) in key.Versions.Zip(states))
        {
            string? problem = state switch
            {
                CopyState.CopyRemoved => null,
                CopyState.CopyProven when version is { Size: 0, IsDoubtful: false, IsNull: false } => null,
                CopyState.CopyProven or CopyState.CopyUnproven => await transfers
                    .CheckCopyAsync(source, version, compares: state == CopyState.CopyUnproven, cancel).ConfigureAwait(false),
                CopyState.CopyRejected => "it was written to the source after the cutover, and is not in this cluster",
                _ => "its data does not match its ETag or checksum",
            };
            if (problem is not null)
                return new(key, KeyFate.Keep, $"The version {version.Id} is kept, because {problem}.");
        }

        return new(key, KeyFate.Delete);
    }

    // A late write, or a key that the source lists only now that the object above it is gone.
    private async Task<KeyVerdict> ImportAsync(BucketSource source, Leftover key, ListedVersion unknown, CancellationToken cancel)
    {
        try
        {
            await scan.ImportKeyAsync(source, unknown, cancel).ConfigureAwait(false);
        }
        catch (RemoteStoreException error) when (error.Fault != RemoteStoreFault.Unusable)
        {
            return new(key, KeyFate.Keep, $"The version {unknown.Id} is not in this cluster. {error.Message}");
        }

        return await MatchAsync(source, [unknown], cancel).ConfigureAwait(false) is { Moves.Copies: [CopyState.CopyUnknown] }
            ? new(key, KeyFate.Keep, $"The version {unknown.Id} is not in this cluster. {unknown.Doubt}".TrimEnd())
            : new(key, KeyFate.Wait);
    }
}
