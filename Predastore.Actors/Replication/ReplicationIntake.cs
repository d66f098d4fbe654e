using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Codec;

namespace Predastore.Actors.Replication;

/// <summary>Stores what one request of a link brings, under the keys and in the code of this cluster. For one use.</summary>
internal sealed class ReplicationIntake(
    IReplicationStore store, IReplicationKeyring keys, ReplicationKeyRow key, ReplicationHeader head, BucketRow bucket, CancellationToken cancel)
{
    private const int WritesAtOnce = 16;

    public async Task<ReplicationResponse> TakeAsync(LinkOffer offer)
    {
        var outcomes = new MergeOutcome?[offer.Items.Count];
        var bodies = new ByteString?[outcomes.Length];
        for (int at = 0; at < outcomes.Length; at++)
        {
            bodies[at] = BodyOf(offer.Items[at]);
            outcomes[at] = await PrepareAsync(offer.Items[at].Version).ConfigureAwait(false);
            if (bodies[at] is { } body && store.TrySeal(bucket, body.Span) is { } inline)
                offer.Items[at].Version.Inline = inline;
        }

        // Rows and inline bytes go many to an entry of the log.
        IEnumerable<int> open = Enumerable.Range(0, outcomes.Length).Where(at => outcomes[at] is null);
        foreach (List<int> chunk in ReplicationMetadata.Chunks(open, at => offer.Items[at]).DefaultIfEmpty([]))
        {
            var merge =
                new LinkOffer { Head = head, BucketId = bucket.Id, Items = { chunk.Select(at => offer.Items[at].Clone()) } };
            CommandResult result = await store.ExecuteAsync(new Command { MergeOffer = merge }, cancel).ConfigureAwait(false);
            for (int at = 0; at < chunk.Count; at++)
                outcomes[chunk[at]] = result.Code == ResultCode.ResultOk ? result.Links.Outcomes[at] : OutcomeOf(result);
            if (chunk.Count == 0 && OutcomeOf(result).Error is { } error)
                throw new ReplicationException(error);
        }

        IEnumerable<int> wanted = Enumerable.Range(0, outcomes.Length)
            .Where(at => bodies[at] is not null && outcomes[at]!.Merged == Merged.WantsBytes);
        foreach (int[] some in wanted.Chunk(WritesAtOnce))
        {
            await Task.WhenAll(some.Select(async at =>
            {
                using var body = new MemoryStream(bodies[at]!.ToByteArray(), writable: false);
                outcomes[at] = await PutAsync(offer.Items[at].Version, body).ConfigureAwait(false);
            })).ConfigureAwait(false);
        }

        var answer = new ReplicationResponse { Outcomes = { outcomes! } };
        if (outcomes is [{ UploadId.IsEmpty: false } one])
            answer.Parts.AddRange(
                (await PartsAsync(offer.Items[0].Key, one.UploadId).ConfigureAwait(false)).Select(part => part.Number));
        return answer;
    }

    public async Task<ReplicationResponse> TakeAsync(ReplicationBytes bytes, Stream body, ulong bodyBytes)
    {
        VersionRow row = bytes.Item?.Version ?? throw ReplicationReceiver.Malformed("it names no version");
        bool completes = bytes is { UploadId.IsEmpty: false, Part: null };
        long size = StoredBytes.CountOf(row, bytes.Part);
        if (bodyBytes != (completes ? 0 : (ulong)size + ReplicationBody.TrailerBytes) || bytes.UploadId.IsEmpty != (row.Parts == 0)
            || size < 0)
            throw ReplicationReceiver.Malformed("its body does not fit its version");
        using var checkedBody = new CheckedReplicationBody(body, size);
        MergeOutcome outcome = bytes is { UploadId.IsEmpty: false, Part: not null }
            ? await PutPartAsync(bytes, checkedBody, size).ConfigureAwait(false)
            : await PrepareAsync(row).ConfigureAwait(false)
                ?? await (completes ? CompleteAsync(row, bytes.UploadId) : PutAsync(row, checkedBody)).ConfigureAwait(false);
        return new ReplicationResponse { Outcomes = { outcome } };
    }

    private static ByteString? BodyOf(OfferedVersion item)
    {
        if (!item.HasBody)
            return null;
        ByteString body = item.Body;
        if (item.Version is not { Parts: 0, Size: > 0 and <= ReplicationLimits.SmallBytesMax } row
            || body.Length != StoredBytes.CountOf(row))
            throw ReplicationReceiver.Malformed("a body does not fit its version");
        if (Checksums.Compute(CrcKind.Crc64Nvme, body.Span) != item.Crc)
            throw CheckedReplicationBody.Damaged();
        item.ClearBody();
        item.Crc = 0;
        return body;
    }

    // A sender must not name data of this cluster. Returns the refusal, or null.
    private async Task<MergeOutcome?> PrepareAsync(VersionRow? row)
    {
        row?.ClearData();
        try
        {
            if (row?.InnerSeal is { Kind: InnerSealKind.InnerSealKms } && !head.Site)
                row.InnerSeal = await keys.ImportAsync(row.InnerSeal, key, cancel).ConfigureAwait(false);
            return null;
        }
        catch (ReplicationException fault) when (fault.Error.Fault == ReplicationFaultKind.Key)
        {
            return new MergeOutcome { Merged = Merged.Refused, Error = fault.Error };
        }
    }

    private async Task<MergeOutcome> PutAsync(VersionRow row, Stream body)
    {
        IStagedObject staged = await store.StageAsync(bucket, body, StoredBytes.CountOf(row), cancel).ConfigureAwait(false);
        await using (staged.ConfigureAwait(false))
        {
            var put = new PutVersion { Bucket = bucket.Name, BucketId = bucket.Id, Version = row, Merge = true, Link = head };
            return OutcomeOf(await store.PutAsync(staged, put, cancel).ConfigureAwait(false));
        }
    }

    private async Task<MergeOutcome> PutPartAsync(ReplicationBytes bytes, Stream body, long size)
    {
        bytes.Part.ClearData();
        IStagedObject staged = await store.StageAsync(bucket, body, size, cancel).ConfigureAwait(false);
        await using (staged.ConfigureAwait(false))
        {
            var put = new PutPart { Bucket = bucket.Name, BucketId = bucket.Id, Key = bytes.Item.Key, Link = head };
            (put.UploadId, put.Part) = (bytes.UploadId, bytes.Part);
            CommandResult result = await store.PutPartAsync(staged, put, cancel).ConfigureAwait(false);
            return result.Code == ResultCode.ResultOk ? new MergeOutcome { Merged = Merged.WantsBytes } : OutcomeOf(result);
        }
    }

    private async Task<MergeOutcome> CompleteAsync(VersionRow row, ByteString upload)
    {
        List<CompletePart> parts = await PartsAsync(row.Key, upload).ConfigureAwait(false);
        if (parts.Count < row.Parts)
            return new MergeOutcome { Merged = Merged.Stale };
        var complete = CompleteUpload.OfCopy(bucket, row, upload, parts);
        (complete.Merge, complete.Link) = (row, head);
        return OutcomeOf(await store.ExecuteAsync(new Command { CompleteUpload = complete }, cancel).ConfigureAwait(false));
    }

    private async Task<List<CompletePart>> PartsAsync(string name, ByteString upload)
    {
        List<CompletePart> parts = [];
        QueryResult page;
        do
        {
            var query = new ListParts { Bucket = bucket.Name, Key = name, UploadId = upload, Limit = 1000 };
            query.After = parts.Count == 0 ? 0 : parts[^1].Number;
            page = await store.QueryAsync(new Query { ListParts = query }, cancel).ConfigureAwait(false);
            parts.AddRange(page.Upload?.Linked is null
                ? []
                : page.Parts.Select(part => new CompletePart { Number = part.Row.Number, Etag = part.Row.Etag }));
        }
        while (page.Truncated);
        return parts;
    }

    private MergeOutcome OutcomeOf(CommandResult result) => result switch
    {
        { Links.Error: { } error } => throw new ReplicationException(error),
        { Links.Outcomes: [var outcome] } => outcome,
        { Code: ResultCode.ResultOk } => new MergeOutcome(),
        { Code: ResultCode.ResultNoSuchUpload or ResultCode.ResultNoSuchBucket or ResultCode.ResultStalePlacement }
            => new MergeOutcome { Merged = Merged.Stale },
        _ => new MergeOutcome
        {
            Merged = Merged.Refused,
            Error = ReplicationError.Of(
                result.Code == ResultCode.ResultQuotaExceeded ? ReplicationFaultKind.Quota : ReplicationFaultKind.Unsupported,
                result.Message.Length > 0 ? result.Message : $"The target answers {result.Code}."),
        },
    };
}
