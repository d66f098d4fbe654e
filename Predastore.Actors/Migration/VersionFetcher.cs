using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Migration;

/// <summary>
/// Copies the headers and data of one imported version from the source. A version becomes local only after its data has been
/// compared with the source's size, and with its checksum or ETag if it has a usable one. Multipart objects are copied part by
/// part, and an interrupted copy resumes at the next part. Two fetches may work on the same version: the first write wins.
/// Thread-safe.
/// </summary>
internal sealed class VersionFetcher(MigrationMetadata metadata, SourceGuard guard, TimeProvider time)
{
    // The highest value of the setting copies_up_to_kib.
    private const long CopiesBytesMax = 1 << 20;

    private static readonly TimeSpan RetryMin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryMax = TimeSpan.FromHours(1);

    /// <summary>Reads the headers, tags and locks.</summary>
    /// <exception cref="RemoteStoreException">
    /// <see cref="RemoteStoreFault.Gone"/> only if the data has not been copied either.
    /// </exception>
    public async Task ReadHeadersAsync(BucketSource source, ListedVersion listed, CancellationToken cancel)
    {
        // A version whose data is already local keeps the headers that it has. They may lack a legal hold, so its absence counts
        // only in a source that has just been recognized.
        if (await TryReadAsync().ConfigureAwait(false) || !await guard.AdmitAsync(source, cancel).ConfigureAwait(false)
            || await TryReadAsync().ConfigureAwait(false))
            return;
        await ExecuteAsync(PutOf(source, listed, null), cancel).ConfigureAwait(false);

        async Task<bool> TryReadAsync()
        {
            try
            {
                RemoteObject remote = await OpenAsync(source, listed, withBytes: false, cancel).ConfigureAwait(false);
                await ExecuteAsync(PutOf(source, listed, remote), cancel).ConfigureAwait(false);
                return true;
            }
            catch (RemoteStoreException error) when (error.Fault == RemoteStoreFault.Gone && source.IsCutOver)
            {
                QueryResult found = await metadata.QueryLocalAsync(PartsQuery(source, listed, 0), cancel).ConfigureAwait(false);
                if (found.Version is { Remote: not null })
                    throw;
                return false;
            }
        }
    }

    /// <summary>Reads the headers without storing them.</summary>
    public static async Task<VersionRow> PeekHeadersAsync(BucketSource source, ListedVersion listed, CancellationToken cancel)
        => (await OpenAsync(source, listed, withBytes: false, cancel).ConfigureAwait(false)).Headers;

    /// <summary>Copies the data and the headers.</summary>
    /// <param name="source">The bucket.</param>
    /// <param name="listed">The version.</param>
    /// <param name="throttle">Called with the size of each read before it starts, and waits for bandwidth.</param>
    /// <param name="cancel">Cancels the copy.</param>
    public async Task FetchDataAsync(
        BucketSource source, ListedVersion listed, Func<long, Task> throttle, CancellationToken cancel)
    {
        IntegrityCheck? mismatch = null, before = null;
        for (int reads = 0; reads < 2; reads++)
        {
            before = mismatch;
            mismatch = await TryFetchAsync(new Attempt(source, listed, throttle, mismatch?.Digest, cancel)).ConfigureAwait(false);
            if (mismatch is null)
                return;
            PutVersion put = PutOf(source, listed, null);
            put.Fill.DropsParts = true;
            await ExecuteAsync(put, cancel).ConfigureAwait(false);
        }

        throw new RemoteStoreException(
            RemoteStoreFault.Unreadable,
            $"The data does not match its {mismatch!.Mismatch}" + (mismatch.Digest == before!.Digest
                ? ", so it stays in the source. If it is right, copy it with an S3 client."
                : ", and differs from read to read. Check the source and the network."));
    }

    /// <summary>Records why a version cannot be read, and when it is retried.</summary>
    public Task RecordFailureAsync(
        BucketSource source, ListedVersion listed, PendingFetch pending, string error, CancellationToken cancel)
    {
        DateTimeOffset next = time.GetUtcNow() + ExponentialBackoff.Delay(pending.Tries, RetryMin, RetryMax);
        PutVersion put = PutOf(source, listed, null);
        put.Fill.Failure = new PendingFetch { Error = error, NextMs = next.ToUnixTimeMilliseconds() };
        return ExecuteAsync(put, cancel);
    }

    private static PutVersion PutOf(BucketSource source, ListedVersion listed, RemoteObject? remote) => new()
    {
        Bucket = source.Bucket.Name,
        BucketId = source.Bucket.Id,
        Version = new VersionRow(remote?.Headers ?? new VersionRow()) { Key = listed.Key },
        Fill = new Fill { Version = listed, AfterCut = source.IsCutOver, Headers = remote is not null },
    };

    private static async Task<RemoteObject> OpenAsync(
        BucketSource source, ListedVersion listed, bool withBytes, CancellationToken cancel)
    {
        RemoteObject remote = await source.Client.OpenAsync(source.VersionOf(listed), withBytes, cancel).ConfigureAwait(false);
        if (remote.Headers.Size == listed.Size)
            return remote;
        remote.Body?.Dispose();
        throw new RemoteStoreException(
            RemoteStoreFault.Unreadable,
            $"The source lists it with {listed.Size} bytes, but its headers say {remote.Headers.Size}. Check the object in the "
            + "source.");
    }

    private async Task ExecuteAsync(PutVersion put, CancellationToken cancel)
        => MigrationMetadata.Applied(
            await metadata.Store.ExecuteAsync(new Command { PutVersion = put }, cancel).ConfigureAwait(false));

    // Returns the failed check if the data mismatches, and null otherwise.
    private async Task<IntegrityCheck?> TryFetchAsync(Attempt attempt)
    {
        // Each node that is given an SSE-C key encrypts with a different data key, so parts from different fetches must not mix.
        IReadOnlyList<PartRow> parts = attempt is { Listed.Size: > 0, Source.Key: null } && attempt.Listed.PartsByEtag() > 0
            ? await attempt.Source.Client.PartsAsync(attempt.Source.VersionOf(attempt.Listed), attempt.Cancel)
                .ConfigureAwait(false)
            : [];
        return await (AreUsable(parts, attempt.Listed) ? FetchPartsAsync(attempt, parts) : FetchWholeAsync(attempt))
            .ConfigureAwait(false);
    }

    private static bool AreUsable(IReadOnlyList<PartRow> parts, ListedVersion listed)
        => parts.Count > 0 && parts.Count == listed.PartsByEtag()
            && parts.Sum(part => (decimal)part.Size) == listed.Size
            && parts.Zip(parts.Skip(1)).All(pair => pair.First.Number < pair.Second.Number)
            && parts[0].Number > 0 && parts[^1].Number <= 10_000;

    private async Task<IntegrityCheck?> FetchWholeAsync(Attempt attempt)
    {
        await attempt.Throttle((long)attempt.Listed.Size).ConfigureAwait(false);
        RemoteObject remote = await OpenAsync(attempt.Source, attempt.Listed, withBytes: true, attempt.Cancel)
            .ConfigureAwait(false);
        using var body = new CheckedBody(remote.Body!, (long)attempt.Listed.Size, remote.Headers.Checksum?.Algorithm ?? default);
        ClientKey? key = attempt.Source.Key;
        await using ChunkedBody? chunks = key is null ? null : new ChunkedBody(body, key.Inner, key.Seal.Salt.Span);
        long size = key is null ? (long)attempt.Listed.Size : ChunkLayout.SealedLength((long)attempt.Listed.Size);
        await using IStagedObject staged = await StageAsync(attempt, remote, chunks ?? (Stream)body, size).ConfigureAwait(false);
        IntegrityCheck check = IntegrityCheck.Of(attempt.Listed, remote, [body.Finish()], inParts: false);
        if (FinalPutOf(attempt, remote, check) is not { } put)
            return check;
        if (attempt.Listed is { Size: > 0 } && attempt.Listed.PartsByEtag() > 0)
            put.Fill.Note = $"{put.Fill.Note} Its part boundaries could not be kept, so it is stored as one part.".TrimStart();
        put.Version.InnerSeal = key?.Seal;

        // Without the part boundaries, clients could not verify a composite checksum.
        if (put.Version.Checksum?.Type == ChecksumType.ChecksumComposite)
        {
            put.Version.Checksum = null;
            put.Fill.Note = $"{put.Fill.Note} Its composite checksum was omitted, because its parts are not known.".TrimStart();
        }

        MigrationMetadata.Applied(await metadata.Store.PutAsync(staged, put, attempt.Cancel).ConfigureAwait(false));
        return null;
    }

    private async Task<IntegrityCheck?> FetchPartsAsync(Attempt attempt, IReadOnlyList<PartRow> parts)
    {
        RemoteObject remote = await OpenAsync(attempt.Source, attempt.Listed, withBytes: false, attempt.Cancel)
            .ConfigureAwait(false);
        if (await StoredPartsAsync(attempt).ConfigureAwait(false) is not { } stored)
            return null;
        HashSet<uint> storedNumbers = [.. stored.Select(part => part.Number)];
        long offset = 0;
        foreach (PartRow part in parts)
        {
            // If a concurrent fetch has stored this part first, leave the rest to it.
            if (!storedNumbers.Contains(part.Number)
                && !await StorePartAsync(attempt, remote, part, offset).ConfigureAwait(false))
                return null;
            offset += (long)part.Size;
        }

        if ((stored = await StoredPartsAsync(attempt).ConfigureAwait(false)) is null || stored.Count < parts.Count)
            return null;
        IntegrityCheck check = IntegrityCheck.Of(attempt.Listed, remote, stored, inParts: true);
        if (FinalPutOf(attempt, remote, check) is not { } put)
            return check;
        put.Fill.Parts = (uint)parts.Count;
        await ExecuteAsync(put, attempt.Cancel).ConfigureAwait(false);
        return null;
    }

    private async Task<bool> StorePartAsync(Attempt attempt, RemoteObject remote, PartRow part, long offset)
    {
        long size = (long)part.Size;
        await attempt.Throttle(size).ConfigureAwait(false);
        Stream bytes = size == 0
            ? new MemoryStream()
            : await attempt.Source.Client.ReadAsync(attempt.Source.VersionOf(attempt.Listed), offset, size, attempt.Cancel)
                .ConfigureAwait(false);
        using var body = new CheckedBody(bytes, size, remote.Headers.Checksum?.Algorithm ?? default);
        await using IStagedObject staged = await StageAsync(attempt, remote, body, size).ConfigureAwait(false);
        var put = new PutPart
        {
            Bucket = attempt.Source.Bucket.Name,
            BucketId = attempt.Source.Bucket.Id,
            Key = attempt.Listed.Key,
            Part = new PartRow(body.Finish()) { Number = part.Number },
            Fill = new Fill { Version = attempt.Listed },
        };
        return MigrationMetadata.Applied(await metadata.Store.PutPartAsync(staged, put, attempt.Cancel).ConfigureAwait(false));
    }

    // A body of unknown size is erasure-coded, however small it is.
    private Task<IStagedObject> StageAsync(Attempt attempt, RemoteObject remote, Stream body, long size)
    {
        bool avoidsCopies = attempt.Source.Migration.Reclaim?.Consent is { SavesSpace: true } && size <= CopiesBytesMax;
        return metadata.Store.StageAsync(attempt.Source.Bucket, remote.Headers, body, avoidsCopies ? -1 : size, attempt.Cancel);
    }

    // The command that completes the fetch; null if the data mismatches and must not be stored.
    private static PutVersion? FinalPutOf(Attempt attempt, RemoteObject remote, IntegrityCheck check)
    {
        // If two reads mismatch in the same way, that is the data that the source has and that its clients got, so it is kept.
        // That does not hold if this cluster decodes it, or if the source's copy is about to be deleted. But MinIO's option
        // --no-compat gives an object a random ETag that looks like that of one part.
        bool mayBeRandom = check.Mismatch == IntegrityCheck.OfEtag && attempt.Listed.PartsByEtag() == 1;
        bool isStrict = !mayBeRandom && (remote.IsDecodedHere || attempt.Source.Migration.Reclaim is not null);
        if (check.Mismatch is not null && (isStrict || check.Digest != attempt.PreviousDigest))
            return null;
        PutVersion put = PutOf(attempt.Source, attempt.Listed, remote);
        put.Fill.Proof = check switch
        {
            _ when attempt.Source.FeatureLevel < Feature.Reclaim => CopyProof.Unknown,
            { Mismatch: not null } => mayBeRandom ? CopyProof.Size : CopyProof.Mismatch,

            // The source has decrypted an SSE-C version, and sends it only over TLS.
            { SizeOnly: true } when !remote.IsAuthenticated && attempt.Source.Key is null => CopyProof.Size,
            _ => CopyProof.Content,
        };
        string differs = check.Mismatch is null
            ? ""
            : $"Its data does not match its {check.Mismatch}, but two reads returned the same data.";
        (put.Fill.HasBytes, put.Fill.SizeOnly) = (true, check.SizeOnly && !remote.IsAuthenticated);
        put.Fill.Note = $"{differs} {remote.Loss}".Trim();
        return put;
    }

    // Returns null if the version no longer needs its data.
    private async Task<List<PartRow>?> StoredPartsAsync(Attempt attempt)
    {
        List<PartRow> parts = [];
        await foreach (QueryResult page in PartsQuery(attempt.Source, attempt.Listed, KeyScan.PageRows)
            .PagesAsync(next => metadata.QueryLocalAsync(next, attempt.Cancel)).ConfigureAwait(false))
        {
            if (page.Version is not { Remote: not null } row || row.Position.Index != attempt.Listed.Stamp)
                return null;
            parts.AddRange(page.Parts.Select(part => part.Row));
        }

        return parts;
    }

    private static Query PartsQuery(BucketSource source, ListedVersion listed, uint limit) => new()
    {
        ListVersionParts = new() { Bucket = source.Bucket.Name, Key = listed.Key, VersionId = listed.Id, Limit = limit },
    };

    private sealed record Attempt(
        BucketSource Source, ListedVersion Listed, Func<long, Task> Throttle, string? PreviousDigest, CancellationToken Cancel);
}
