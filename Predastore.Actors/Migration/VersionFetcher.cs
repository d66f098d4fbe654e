using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Migration;

/// <summary>
/// Fetches the headers and bytes of one imported version. Large ones come part by part, and go on where they were. Two may work
/// on one version: the first write wins. Thread-safe.
/// </summary>
internal sealed class VersionFetcher(MigrationMetadata rows, TimeProvider time)
{
    private static readonly TimeSpan RetryMin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryMax = TimeSpan.FromHours(1);

    /// <summary>Reads the headers, tags and locks.</summary>
    /// <exception cref="RemoteStoreException">Gone only if the version has no bytes here.</exception>
    public async Task ReadHeadersAsync(BucketSource source, ListedVersion listed, CancellationToken cancel)
    {
        try
        {
            SourceObject told = await OpenAsync(source, listed, withBytes: false, cancel).ConfigureAwait(false);
            await RunAsync(PutOf(source, listed, told), cancel).ConfigureAwait(false);
        }
        catch (RemoteStoreException fault) when (fault.Fault == RemoteStoreFault.Gone && source.IsCut)
        {
            // A version whose bytes are here keeps what it knows.
            QueryResult found = await PartsPageAsync(source, listed, 0, 0, cancel).ConfigureAwait(false);
            if (found.Version is { Remote: not null })
                throw;
            await RunAsync(PutOf(source, listed, null), cancel).ConfigureAwait(false);
        }
    }

    /// <summary>Stores the bytes.</summary>
    /// <param name="source">The bucket.</param>
    /// <param name="listed">The version.</param>
    /// <param name="pace">Is told the size of each read before it begins, and waits.</param>
    /// <param name="cancel">Ends it.</param>
    public async Task FillAsync(BucketSource source, ListedVersion listed, Func<long, Task> pace, CancellationToken cancel)
    {
        // Bytes that differ twice in the same way are what the old store has, and what its clients got.
        Verdict? wrong = null;
        for (int reads = 0; reads < 2; reads++)
        {
            if ((wrong = await TryFillAsync(new Try(source, listed, pace, wrong?.Digest, cancel)).ConfigureAwait(false)) is null)
                return;
            PutVersion put = PutOf(source, listed, null);
            put.Fill.DropsParts = true;
            await RunAsync(put, cancel).ConfigureAwait(false);
        }

        throw new RemoteStoreException(
            RemoteStoreFault.Unreadable,
            $"The bytes do not match their {wrong!.Differs}, and differ from read to read. Check the old store and the network.");
    }

    /// <summary>Notes why a version cannot be read, and when it is tried again.</summary>
    public Task FailAsync(BucketSource source, ListedVersion listed, PendingFetch owed, string why, CancellationToken cancel)
    {
        double waitMs = Math.Min(RetryMin.TotalMilliseconds * Math.Pow(2, owed.Tries), RetryMax.TotalMilliseconds);
        PutVersion put = PutOf(source, listed, null);
        put.Fill.Failure = new PendingFetch { Error = why, NextMs = time.GetUtcNow().ToUnixTimeMilliseconds() + (long)waitMs };
        return RunAsync(put, cancel);
    }

    private static PutVersion PutOf(BucketSource source, ListedVersion listed, SourceObject? told) => new()
    {
        Bucket = source.Bucket.Name,
        BucketId = source.Bucket.Id,
        Version = new VersionRow(told?.Headers ?? new VersionRow()) { Key = listed.Key },
        Fill = new Fill { Version = listed, AfterCut = source.IsCut, Headers = told is not null },
    };

    private static async Task<SourceObject> OpenAsync(
        BucketSource source, ListedVersion listed, bool withBytes, CancellationToken cancel)
    {
        SourceObject told = await source.Old.OpenAsync(source.NameOf(listed), withBytes, cancel).ConfigureAwait(false);
        if (told.Headers.Size == listed.Size)
            return told;
        told.Body?.Dispose();
        throw new RemoteStoreException(
            RemoteStoreFault.Unreadable,
            $"The old store lists {listed.Size} bytes for it, but its headers say {told.Headers.Size}. Check the object there.");
    }

    private async Task RunAsync(PutVersion put, CancellationToken cancel)
        => MigrationMetadata.Applied(await rows.Store.ExecuteAsync(new Command { PutVersion = put }, cancel).ConfigureAwait(false));

    // Null unless the bytes differ from what was promised.
    private async Task<Verdict?> TryFillAsync(Try one)
    {
        // Each node that a client brings the key to makes another seal, so their parts must not mix.
        IReadOnlyList<PartRow> parts = one is { Listed.Size: > 0, Source.Key: null } && one.Listed.PartsByEtag() > 0
            ? await one.Source.Old.PartsAsync(one.Source.NameOf(one.Listed), one.Cancel).ConfigureAwait(false)
            : [];
        bool inParts = parts.Count > 0 && parts.Count == one.Listed.PartsByEtag()
            && parts.Sum(part => (decimal)part.Size) == one.Listed.Size
            && parts.Zip(parts.Skip(1)).All(pair => pair.First.Number < pair.Second.Number)
            && parts[0].Number > 0 && parts[^1].Number <= 10_000;
        return await (inParts ? FillPartsAsync(one, parts) : FillWholeAsync(one)).ConfigureAwait(false);
    }

    private async Task<Verdict?> FillWholeAsync(Try one)
    {
        await one.Pace((long)one.Listed.Size).ConfigureAwait(false);
        SourceObject told = await OpenAsync(one.Source, one.Listed, withBytes: true, one.Cancel).ConfigureAwait(false);
        using var body = new CheckedBody(told.Body!, (long)one.Listed.Size, told.Headers.Checksum?.Algorithm ?? default);
        ClientKey? key = one.Source.Key;
        await using ChunkedBody? chunks = key is null ? null : new ChunkedBody(body, key.Inner, key.Seal.Salt.Span);
        long size = key is null ? (long)one.Listed.Size : ChunkLayout.SealedLength((long)one.Listed.Size);
        await using IStagedObject staged = await rows.Store.StageAsync(
            one.Source.Bucket, chunks ?? (Stream)body, size, one.Cancel)
            .ConfigureAwait(false);
        Verdict verdict = Verdict.Of(one.Listed, told, [body.Finish()], inParts: false);
        if (LastPutOf(one, told, verdict) is not { } put)
            return verdict;
        if (one.Listed is { Size: > 0 } && one.Listed.PartsByEtag() > 0)
            put.Fill.Note = $"{put.Fill.Note} Its parts could not be kept, so it is stored as one.".TrimStart();
        put.Version.InnerSeal = key?.Seal;

        // Clients could not verify a checksum that is made of those of parts.
        if (put.Version.Checksum?.Type == ChecksumType.ChecksumComposite)
            put.Version.Checksum = null;
        MigrationMetadata.Applied(await rows.Store.PutAsync(staged, put, one.Cancel).ConfigureAwait(false));
        return null;
    }

    private async Task<Verdict?> FillPartsAsync(Try one, IReadOnlyList<PartRow> parts)
    {
        SourceObject told = await OpenAsync(one.Source, one.Listed, withBytes: false, one.Cancel).ConfigureAwait(false);
        if (await StoredPartsAsync(one).ConfigureAwait(false) is not { } stored)
            return null;
        HashSet<uint> have = [.. stored.Select(part => part.Number)];
        long offset = 0;
        foreach (PartRow part in parts)
        {
            // If somebody else has stored this part, that one goes on.
            if (!have.Contains(part.Number) && !await StorePartAsync(one, told, part, offset).ConfigureAwait(false))
                return null;
            offset += (long)part.Size;
        }

        if ((stored = await StoredPartsAsync(one).ConfigureAwait(false)) is null || stored.Count < parts.Count)
            return null;
        Verdict verdict = Verdict.Of(one.Listed, told, stored, inParts: true);
        if (LastPutOf(one, told, verdict) is not { } put)
            return verdict;
        put.Fill.Parts = (uint)parts.Count;
        await RunAsync(put, one.Cancel).ConfigureAwait(false);
        return null;
    }

    private async Task<bool> StorePartAsync(Try one, SourceObject told, PartRow part, long offset)
    {
        long size = (long)part.Size;
        await one.Pace(size).ConfigureAwait(false);
        Stream bytes = size == 0
            ? new MemoryStream()
            : await one.Source.Old.ReadAsync(one.Source.NameOf(one.Listed), offset, size, one.Cancel).ConfigureAwait(false);
        using var body = new CheckedBody(bytes, size, told.Headers.Checksum?.Algorithm ?? default);
        await using IStagedObject staged = await rows.Store.StageAsync(one.Source.Bucket, body, size, one.Cancel)
            .ConfigureAwait(false);
        var put = new PutPart
        {
            Bucket = one.Source.Bucket.Name,
            BucketId = one.Source.Bucket.Id,
            Key = one.Listed.Key,
            Part = new PartRow(body.Finish()) { Number = part.Number },
            Fill = new Fill { Version = one.Listed },
        };
        return MigrationMetadata.Applied(await rows.Store.PutPartAsync(staged, put, one.Cancel).ConfigureAwait(false));
    }

    // Null if the bytes must not be stored.
    private static PutVersion? LastPutOf(Try one, SourceObject told, Verdict verdict)
    {
        if (verdict.Differs is not null && verdict.Digest != one.DigestBefore)
            return null;
        PutVersion put = PutOf(one.Source, one.Listed, told);
        string differs = verdict.Differs is null
            ? ""
            : $"Its bytes do not match its {verdict.Differs}, but two reads gave the same.";
        (put.Fill.HasBytes, put.Fill.SizeOnly, put.Fill.Note) = (true, verdict.SizeOnly, $"{differs} {told.Loss}".Trim());
        return put;
    }

    // Null if the version needs no bytes any more.
    private async Task<List<PartRow>?> StoredPartsAsync(Try one)
    {
        List<PartRow> parts = [];
        while (true)
        {
            QueryResult page = await PartsPageAsync(
                one.Source, one.Listed, parts.LastOrDefault()?.Number ?? 0, KeyScan.PageRows, one.Cancel)
                .ConfigureAwait(false);
            if (page.Version is not { Remote: not null } row || row.Position.Index != one.Listed.Stamp)
                return null;
            parts.AddRange(page.Parts.Select(part => part.Row));
            if (!page.Truncated)
                return parts;
        }
    }

    private Task<QueryResult> PartsPageAsync(
        BucketSource source, ListedVersion listed, uint after, uint limit, CancellationToken cancel)
    {
        var parts = new ListVersionParts
        {
            Bucket = source.Bucket.Name,
            Key = listed.Key,
            VersionId = listed.Id,
            After = after,
            Limit = limit,
        };
        return rows.PeekAsync(new Query { ListVersionParts = parts }, cancel);
    }

    private sealed record Try(
        BucketSource Source, ListedVersion Listed, Func<long, Task> Pace, string? DigestBefore, CancellationToken Cancel);
}
