using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Codec;

namespace Predastore.Actors.Replication;

/// <summary>
/// At the target: stores the versions of one replication request, with this cluster's encryption keys and erasure coding scheme.
/// Single use.
/// </summary>
internal sealed class ReplicationIntake(
    IReplicationStore store, IReplicationKeyring keys, ReplicationKeyRow key, ReplicationHeader head, BucketRow bucket,
    CancellationToken cancel)
{
    private const int ConcurrentWrites = 16;

    public async Task<ReplicationResponse> ReceiveAsync(LinkOffer offer, HistoryToken? token)
    {
        var outcomes = new MergeOutcome?[offer.Items.Count];
        var bodies = new ByteString?[outcomes.Length];
        for (int index = 0; index < outcomes.Length; index++)
        {
            bodies[index] = DetachBody(offer.Items[index]);
            outcomes[index] = await PrepareAsync(offer.Items[index]).ConfigureAwait(false);
            if (bodies[index] is { } body && store.TrySeal(bucket, body.Span) is { } inline)
                offer.Items[index].Version.Inline = inline;
        }

        HistoryToken? held = await MergeAsync(offer, token, outcomes).ConfigureAwait(false);
        await StoreBodiesAsync(offer, bodies, outcomes).ConfigureAwait(false);
        var response = new ReplicationResponse { Outcomes = { outcomes! }, History = held };

        // The sender skips the parts that an interrupted multipart upload already has.
        if (outcomes is [{ UploadId.IsEmpty: false } only])
        {
            List<CompletePart> parts = await PartsAsync(offer.Items[0].Key, only.UploadId).ConfigureAwait(false);
            response.Parts.AddRange(parts.Select(part => part.Number));
        }

        return response;
    }

    public async Task<ReplicationResponse> ReceiveAsync(ReplicationBytes bytes, Stream body, ulong bodyBytes)
    {
        VersionRow row = bytes.Item?.Version ?? throw ReplicationReceiver.Malformed("it names no version");
        bool completes = bytes is { UploadId.IsEmpty: false, Part: null };
        long size = StoredBytes.CountOf(row, bytes.Part);
        if (bodyBytes != (completes ? 0 : (ulong)size + ReplicationBody.TrailerBytes)
            || bytes.UploadId.IsEmpty != (row.Parts == 0)
            || size < 0)
            throw ReplicationReceiver.Malformed("its body does not match its version");
        using var checkedBody = new CheckedReplicationBody(body, size);
        MergeOutcome outcome;
        if (bytes is { UploadId.IsEmpty: false, Part: not null })
            outcome = await PutPartAsync(bytes, checkedBody, size).ConfigureAwait(false);
        else if (await PrepareAsync(bytes.Item!).ConfigureAwait(false) is { } refusal)
            outcome = refusal;
        else if (completes)
            outcome = await CompleteAsync(row, bytes.UploadId).ConfigureAwait(false);
        else
            outcome = await PutAsync(row, checkedBody).ConfigureAwait(false);
        return new ReplicationResponse { Outcomes = { outcome } };
    }

    private static MergeOutcome Invalid(string defect) => new()
    {
        Merged = Merged.Refused,
        Error = ReplicationError.Of(ReplicationFaultKind.Unsupported, $"The version {defect}."),
    };

    private static ByteString? DetachBody(OfferedVersion item)
    {
        if (!item.HasBody)
            return null;
        ByteString body = item.Body;
        if (item.Version is not { Parts: 0, Size: > 0 and <= ReplicationLimits.SmallBytesMax } row
            || body.Length != StoredBytes.CountOf(row))
            throw ReplicationReceiver.Malformed("a body does not match its version");
        if (Checksums.Compute(CrcKind.Crc64Nvme, body.Span) != item.Crc)
            throw CheckedReplicationBody.Damaged();
        item.ClearBody();
        item.Crc = 0;
        return body;
    }

    // Clears references to stored data, so that a sender cannot name data of this cluster. Returns the refusal, or null.
    private async Task<MergeOutcome?> PrepareAsync(OfferedVersion item)
    {
        VersionRow? row = item.Version;
        row?.ClearData();
        row?.Since = 0;
        if (row is not null && (VersionRules.DefectOf(row) ?? VersionRules.DefectOf(item.ChecksumAlgorithm)) is { } defect)
            return Invalid(defect);
        try
        {
            if (row?.InnerSeal is { Kind: InnerSealKind.InnerSealKms } && !head.Site)
                row.InnerSeal = await keys.ImportAsync(row.InnerSeal, key, cancel).ConfigureAwait(false);
            return null;
        }
        catch (ReplicationException failure) when (failure.Error.Fault == ReplicationFaultKind.Key)
        {
            return new MergeOutcome { Merged = Merged.Refused, Error = failure.Error };
        }
    }

    // Merges metadata and inline data, many versions to one log entry. A heartbeat has no items, and still makes one entry.
    // The first entry also commits the history token. Returns the token that this cluster then holds.
    private async Task<HistoryToken?> MergeAsync(LinkOffer offer, HistoryToken? token, MergeOutcome?[] outcomes)
    {
        HistoryToken? held = null;
        token = token is null ? null : new HistoryToken(token) { KeyId = key.Id, Origin = head.Origin };
        IEnumerable<int> undecided = Enumerable.Range(0, outcomes.Length).Where(index => outcomes[index] is null);
        foreach (List<int> chunk in CommandSize.Split(undecided, index => offer.Items[index]).DefaultIfEmpty([]))
        {
            var merge = new LinkOffer { Head = head, BucketId = bucket.Id, Token = held is null ? token : null };
            merge.Items.AddRange(chunk.Select(index => offer.Items[index].Clone()));
            CommandResult result = await store.ExecuteAsync(new Command { MergeOffer = merge }, cancel).ConfigureAwait(false);
            for (int index = 0; index < chunk.Count; index++)
                outcomes[chunk[index]] = result.Code == ResultCode.ResultOk ? result.Links.Outcomes[index] : OutcomeOf(result);
            if (chunk.Count == 0 && OutcomeOf(result).Error is { } error)
                throw new ReplicationException(error);
            held ??= result.Links?.History?.Token;
        }

        return held;
    }

    // Writes the bodies that are too large to be inline, if the merge has asked for them.
    private async Task StoreBodiesAsync(LinkOffer offer, ByteString?[] bodies, MergeOutcome?[] outcomes)
    {
        IEnumerable<int> wanted = Enumerable.Range(0, outcomes.Length)
            .Where(index => bodies[index] is not null && outcomes[index]!.Merged == Merged.WantsBytes);
        foreach (int[] group in wanted.Chunk(ConcurrentWrites))
        {
            await Task.WhenAll(group.Select(async index =>
            {
                using var body = new MemoryStream(bodies[index]!.ToByteArray(), writable: false);
                outcomes[index] = await PutAsync(offer.Items[index].Version, body).ConfigureAwait(false);
            })).ConfigureAwait(false);
        }
    }

    private async Task<MergeOutcome> PutAsync(VersionRow row, Stream body)
    {
        IStagedObject staged = await store.StageAsync(bucket, row, body, StoredBytes.CountOf(row), cancel).ConfigureAwait(false);
        await using (staged.ConfigureAwait(false))
        {
            var put = new PutVersion { Bucket = bucket.Name, BucketId = bucket.Id, Version = row, Merge = true, Link = head };
            return OutcomeOf(await store.PutAsync(staged, put, cancel).ConfigureAwait(false));
        }
    }

    private async Task<MergeOutcome> PutPartAsync(ReplicationBytes bytes, Stream body, long size)
    {
        if (VersionRules.DefectOf(bytes.Part.Checksum?.Algorithm) is { } defect)
            return Invalid(defect);
        bytes.Part.ClearData();
        IStagedObject staged = await store.StageAsync(bucket, bytes.Item.Version, body, size, cancel).ConfigureAwait(false);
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
        var query = new ListParts { Bucket = bucket.Name, Key = name, UploadId = upload, Limit = 1000 };
        await foreach (QueryResult page in store.PagesAsync(new Query { ListParts = query }, cancel).ConfigureAwait(false))
        {
            if (page.Upload?.Linked is not null)
                parts.AddRange(page.Parts.Select(part => new CompletePart { Number = part.Row.Number, Etag = part.Row.Etag }));
        }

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
                result.Message.Length > 0 ? result.Message : $"The target responds with {result.Code}."),
        },
    };
}
