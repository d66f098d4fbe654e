using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// Writes one version to a third-party S3 target. It keeps the part sizes, so that the ETag stays the same, and resumes an
/// interrupted multipart upload. If the target rejects an attribute, the checksum or the part sizes, it retries without them and
/// lists them in <see cref="Dropped"/>. Not thread-safe.
/// </summary>
/// <param name="key">Its key.</param>
/// <param name="slot">Its version. The record of the replica gets the id of the upload.</param>
/// <param name="saveReplicas">Saves the record of the replica in the metadata.</param>
/// <param name="condition">What it may replace.</param>
internal sealed class VersionUpload(S3TargetKey key, VersionSlot slot, Func<Task> saveReplicas, WriteCondition condition)
{
    // S3 accepts no larger body. A migration may have stored a multipart object as a single part.
    private const ulong BodyBytesMax = 5UL << 30, PieceBytes = 1UL << 30;
    private const uint PartsPage = 1000;

    private readonly VersionRow _version = slot.Version!;
    private VersionRow _sent = new();
    private List<PartRow> _parts = [];
    private bool _trustsEtags, _hasEqualParts;

    // The rejection after which the checksum was dropped. A rejected header is blamed on it until another cause is found.
    private Rejection _checksumDroppedFor;

    public bool WasResumed { get; private set; }

    /// <summary>What the replica lacks, after <see cref="RunAsync"/>.</summary>
    public List<string> Dropped { get; private set; } = [];

    private S3TargetContext Context => key.Context;

    public static bool CanSend(VersionRow version) => version.InnerSeal?.Kind != InnerSealKind.InnerSealCustomer;

    /// <summary>Aborts the slot's multipart upload at the target, if it has one.</summary>
    public static async Task AbortAsync(S3TargetKey key, VersionSlot slot)
    {
        if (slot.Replica.Upload is { } upload)
            await key.Context.Client.AbortAsync(key.Name(), upload.Id, key.Context.Cancel).ConfigureAwait(false);
        slot.Replica.Upload = null;
    }

    public async Task<S3TargetVersion> RunAsync()
    {
        var headers = new ReplicaHeaders(key, _version, await DescribeAsync().ConfigureAwait(false));
        _parts = await PartsAsync().ConfigureAwait(false);
        Checksum? checksum = _version.Checksum is { Algorithm: not ChecksumAlgorithm.ChecksumNone } original
            && _parts.TrueForAll(part => part.Checksum?.Algorithm == original.Algorithm) ? original : null;
        (ChecksumAlgorithm, ChecksumType, bool) kind =
            (checksum?.Algorithm ?? default, checksum?.Type ?? default, _parts.Count > 0);
        if (Context.Checks.WantsEqualParts || slot.Replica.Upload is { HasEqualParts: true })
            TryEqualizeParts();
        _trustsEtags = _version.InnerSeal is null && !Stamp.IsImported(_version.Position);

        while (true)
        {
            PrepareAttempt(headers, checksum, Context.Checks.RefusedChecksums.ContainsKey(kind));
            try
            {
                S3TargetVersion written = await (_parts.Count > 0 ? PutPartsAsync() : PutWholeAsync()).ConfigureAwait(false);
                condition.OnSuccess();
                if (_checksumDroppedFor is Rejection.Header or Rejection.Parts)
                    Context.Checks.RefusedChecksums[kind] = true;
                await ReplicaEncryption.ConfirmAsync(key, _version, written).ConfigureAwait(false);
                return written;
            }
            catch (S3TargetRefusalException refusal)
            {
                if (!await condition.TryDropAsync(refusal).ConfigureAwait(false)
                    && (refusal.Rejection is Rejection.None or Rejection.Condition
                        || !await TryAdaptAsync(refusal.Rejection, headers).ConfigureAwait(false)))
                    throw;
            }
        }
    }

    private void PrepareAttempt(ReplicaHeaders headers, Checksum? checksum, bool isChecksumUnsupported)
    {
        bool hasChecksum = _checksumDroppedFor == Rejection.None && !_hasEqualParts && !isChecksumUnsupported;
        _sent = headers.Row();
        _sent.Checksum = hasChecksum ? checksum : null;
        Dropped = [.. headers.Dropped];
        if (checksum is not null && !hasChecksum)
            Dropped.Add(DroppedAttributes.Checksum);
        if (_hasEqualParts)
            Dropped.Add(DroppedAttributes.PartSizes);
    }

    // Changes one thing for the next attempt. False if nothing is left to change.
    private async Task<bool> TryAdaptAsync(Rejection rejection, ReplicaHeaders headers)
    {
        if (rejection == Rejection.Digest && _trustsEtags)
        {
            _trustsEtags = false;
            return true;
        }

        if (rejection == Rejection.Parts && TryEqualizeParts())
        {
            // If a checksum was sent, that may have been the cause instead.
            Context.Checks.WantsEqualParts |= _sent.Checksum is null;
            return true;
        }

        if (rejection is Rejection.Digest or Rejection.Header or Rejection.Parts && _sent.Checksum is not null)
        {
            _checksumDroppedFor = rejection;
            return true;
        }

        if (!await headers.TryReduceAsync(rejection).ConfigureAwait(false))
            return false;
        if (rejection == Rejection.Header)
            _checksumDroppedFor = Rejection.None;
        await AbortAsync(key, slot).ConfigureAwait(false);
        return true;
    }

    private async Task<VersionRow> DescribeAsync()
    {
        ReplicationFilter? rule = Context.View.RuleOf(_version);
        if (!CanSend(_version))
        {
            throw new S3TargetRefusalException(
                ReplicationFaultKind.Unsupported,
                "It is encrypted with a customer key (SSE-C), so the cluster cannot decrypt it for a third-party S3 target. "
                + "Only a Predastore target with a replication key can store it.");
        }

        if (ReplicaLabel.HasReturned(_version, Context.SourceId))
        {
            throw new S3TargetRefusalException(
                ReplicationFaultKind.TwoWay,
                "This bucket has sent it before, and replication has brought it back. Remove one direction.");
        }

        var sent = new VersionRow
        {
            Attributes = new Attributes(_version.Attributes ?? new Attributes()) { SseS3 = false },
            Tags = { _version.Tags },
            Retention = ReplicaFields.ActiveRetentionOf(_version, Context.NowMs),
            LegalHold = _version.LegalHold,
            InnerSeal = _version.InnerSeal is { } seal ? S3TargetChecks.KmsSettingsOf(seal, rule) : null,
        };
        if (rule is { StorageClass.Length: > 0 })
            sent.Attributes.StorageClass = rule.StorageClass;
        if (sent.InnerSeal is not null)
            await Context.Checks.RequireKmsAsync(key.Name(), sent.InnerSeal, Context.Cancel).ConfigureAwait(false);
        else if (ReplicaEncryption.IsRequired(Context, _version))
            sent.Attributes.SseS3 = await Context.Checks.RequireSseS3Async(key.Name(), Context.Cancel).ConfigureAwait(false);
        return sent;
    }

    // The parts are renumbered, because targets with checksums accept no gaps. The ETag does not depend on the numbers.
    private async Task<List<PartRow>> PartsAsync()
    {
        if (_version.Parts == 0)
            return _version.Size > BodyBytesMax ? Split(PieceBytes) : [];

        List<PartRow> parts = [];
        var list = new ListVersionParts
        {
            Bucket = Context.View.Stream.Bucket,
            Key = key.Key,
            VersionId = VersionId.Format(_version),
            Limit = PartsPage,
        };
        var query = new Query { ListVersionParts = list };
        await foreach (QueryResult page in Context.Store.PagesAsync(query, Context.Cancel).ConfigureAwait(false))
        {
            PlaintextStream.RequireSame(_version, page);
            foreach (PartRow part in page.Parts.Select(one => one.Row))
                Add(part.Size, part.Etag, part.Checksum);
        }

        return parts;

        void Add(ulong size, string etag, Checksum? checksum) => parts.Add(new PartRow
        {
            Number = (uint)parts.Count + 1,
            Offset = parts is [.., var last] ? last.Offset + last.Size : 0,
            Size = size,
            Etag = etag,
            Checksum = checksum,
        });
    }

    private List<PartRow> Split(ulong bytes)
    {
        List<PartRow> parts = [];
        for (ulong offset = 0; offset < _version.Size; offset += bytes)
            parts.Add(
                new PartRow { Number = (uint)parts.Count + 1, Offset = offset, Size = Math.Min(bytes, _version.Size - offset) });
        return parts;
    }

    // With the size of the largest part there are no more parts than before, and none but the last is too small.
    private bool TryEqualizeParts()
    {
        ulong partBytes = _parts.Select(part => part.Size).DefaultIfEmpty().Max();
        if (!Context.MayDegrade || _parts.SkipLast(1).All(part => part.Size == partBytes))
            return false;
        (_parts, _hasEqualParts) = (Split(partBytes), true);
        return true;
    }

    private async Task<S3TargetVersion> PutWholeAsync()
    {
        await AbortAsync(key, slot).ConfigureAwait(false);
        Checksum? checksum = _sent.Checksum?.Type == ChecksumType.ChecksumFullObject ? _sent.Checksum : null;
        var whole = new PartRow { Size = _version.Size, Etag = _version.Etag, Checksum = checksum };
        var task = new S3Transfer { Headers = _sent, Range = whole };
        if (condition.Etag is { } etag)
            task.Replaces = etag;
        return await WriteAsync(task).ConfigureAwait(false);
    }

    // Returns the parts that the target already has.
    private async Task<IReadOnlyList<PartRow>> ResumeOrCreateUploadAsync()
    {
        IReadOnlyList<PartRow>? stored = null;
        if (slot.Replica.Upload is { } previous && previous.Position.Equals(_version.Position)
            && previous.HasEqualParts == _hasEqualParts
            && (!previous.HasChecksums || _sent.Checksum is not null))
            stored = await Context.Client.PartsAsync(key.Name(), previous.Id, Context.Cancel).ConfigureAwait(false);
        WasResumed = stored is not null;
        if (WasResumed)
        {
            // The upload keeps the attributes that it was created with.
            _sent.Checksum = slot.Replica.Upload!.HasChecksums ? _sent.Checksum : null;
            Dropped = [.. Dropped.Union(slot.Replica.Upload.Dropped)];
        }
        else
        {
            await AbortAsync(key, slot).ConfigureAwait(false);
            string id = await Context.Client.BeginAsync(key.Name(), _sent, Context.Cancel).ConfigureAwait(false);
            slot.Replica.Upload = new S3ReplicaUpload
            {
                Position = _version.Position,
                Id = id,
                HasChecksums = _sent.Checksum is not null,
                HasEqualParts = _hasEqualParts,
                Dropped = { Context.MayDegrade ? DroppedAttributes.Bounded(Dropped) : [] },
            };
            await saveReplicas().ConfigureAwait(false);
        }

        return stored ?? [];
    }

    private async Task<S3TargetVersion> PutPartsAsync()
    {
        IReadOnlyList<PartRow> stored = await ResumeOrCreateUploadAsync().ConfigureAwait(false);
        string upload = slot.Replica.Upload!.Id;
        ILookup<(uint, ulong), string> etags = stored.ToLookup(part => (part.Number, part.Size), part => part.Etag);
        List<PartRow> sent = [.. _parts.Select(
            part => new PartRow(part) { Checksum = _sent.Checksum is null ? null : part.Checksum })];
        foreach (PartRow part in sent)
            part.Etag = etags[(part.Number, part.Size)].FirstOrDefault()
                ?? (await WriteAsync(new S3Transfer { Upload = upload, Range = part }).ConfigureAwait(false)).Etag;
        S3TargetVersion written = await Context.Client
            .CompleteAsync(key.Name() with { Replaces = condition.Etag }, upload, _sent, sent, Context.Cancel)
            .ConfigureAwait(false);
        slot.Replica.Upload = null;
        return written;
    }

    private Task<S3TargetVersion> WriteAsync(S3Transfer task)
    {
        S3TargetObjectName name = key.Name();
        (task.TargetBucket, task.TargetKey, task.Version, task.TrustsEtag) = (name.Bucket, name.Key, _version, _trustsEtags);
        return S3Transfers.WriteAsync(Context, task);
    }
}
