using System.Security.Cryptography;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// Writes one object to the store. It keeps the sizes of the parts, so the ETag stays, and goes on with an upload that was begun.
/// If the store rejects an attribute, the checksum or the sizes of the parts, the object goes without. Not thread-safe.
/// </summary>
/// <param name="key">Its key.</param>
/// <param name="slot">Its version. The copy gets the id of the upload.</param>
/// <param name="storeCopies">Makes the cluster store the copy.</param>
internal sealed class VersionUpload(S3TargetKey key, Slot slot, Func<Task> storeCopies)
{
    // S3 takes no larger body. A move may have stored an object in one piece that had parts.
    private const ulong BodyBytesMax = 5UL << 30, PieceBytes = 1UL << 30;
    private const int Md5Digits = 32;
    private const uint PartsPage = 1000;

    private readonly VersionRow _version = slot.Version!;
    private VersionRow _sent = new();
    private bool _trustsEtags, _hasEqualParts;

    public bool WasResumed { get; private set; }

    /// <summary>What the replica lacks, after <see cref="RunAsync"/>.</summary>
    public List<string> Dropped { get; private set; } = [];

    private S3TargetPair Link => key.Link;

    public static bool CanSend(VersionRow version) => version.InnerSeal?.Kind != InnerSealKind.InnerSealCustomer;

    /// <summary>Ends the upload that a slot has begun there, if there is one.</summary>
    public static async Task AbortAsync(S3TargetKey key, Slot slot)
    {
        if (slot.Copy.Upload is { } upload)
            await key.Link.Other.AbortAsync(key.Name(), upload.Id, key.Link.Cancel).ConfigureAwait(false);
        slot.Copy.Upload = null;
    }

    public async Task<S3TargetVersion> RunAsync()
    {
        var headers = new ReplicaHeaders(key, _version, await DescribeAsync().ConfigureAwait(false));
        List<PartRow> parts = await PartsAsync().ConfigureAwait(false);
        Checksum? checksum = _version.Checksum is { Algorithm: not ChecksumAlgorithm.ChecksumNone } own
            && parts.TrueForAll(part => part.Checksum?.Algorithm == own.Algorithm) ? own : null;
        (ChecksumAlgorithm, ChecksumType, bool) kind =
            (checksum?.Algorithm ?? default, checksum?.Type ?? default, parts.Count > 0);
        if (Link.Checks.WantsEqualParts || slot.Copy.Upload is { HasEqualParts: true })
            TryEqualize(ref parts);
        _trustsEtags = _version.InnerSeal is null && !Stamp.IsImported(_version.Position);

        // After which objection the checksum was given up. A refused header is blamed on it until another cause is found.
        for (Objection blamed = Objection.None; ;)
        {
            bool hasChecksum = blamed == Objection.None && !_hasEqualParts && !Link.Checks.RefusedChecksums.ContainsKey(kind);
            _sent = headers.Row();
            _sent.Checksum = hasChecksum ? checksum : null;
            Dropped = [.. headers.Dropped];
            if (checksum is not null && !hasChecksum)
                Dropped.Add(DroppedAttributes.Checksum);
            if (_hasEqualParts)
                Dropped.Add(DroppedAttributes.PartSizes);
            try
            {
                S3TargetVersion written = await (parts.Count > 0 ? PutPartsAsync(parts) : PutWholeAsync()).ConfigureAwait(false);
                if (blamed is Objection.Header or Objection.Parts)
                    Link.Checks.RefusedChecksums[kind] = true;
                await ReplicaEncryption.ConfirmAsync(key, _version, written).ConfigureAwait(false);
                return written;
            }
            catch (S3TargetRefusalException refusal) when (refusal.Objection != Objection.None)
            {
                Objection objection = refusal.Objection;
                if (objection == Objection.Digest && _trustsEtags)
                {
                    _trustsEtags = false;
                }
                else if (objection == Objection.Parts && TryEqualize(ref parts))
                {
                    // With a checksum, that may have been the cause.
                    Link.Checks.WantsEqualParts |= _sent.Checksum is null;
                }
                else if (objection is Objection.Digest or Objection.Header or Objection.Parts && _sent.Checksum is not null)
                {
                    blamed = objection;
                }
                else if (await headers.TryReduceAsync(objection).ConfigureAwait(false))
                {
                    blamed = objection == Objection.Header ? Objection.None : blamed;
                    await AbortAsync(key, slot).ConfigureAwait(false);
                }
                else
                {
                    throw;
                }
            }
        }
    }

    private async Task<VersionRow> DescribeAsync()
    {
        ReplicationFilter? rule = Link.View.RuleOf(_version);
        if (!CanSend(_version))
        {
            throw new S3TargetRefusalException(
                ReplicationFaultKind.Unsupported,
                "A client has encrypted it with its own key (SSE-C), so the cluster cannot open it for another store. "
                + "Only a Predastore with a link key can take it.");
        }

        if (CopyLabel.HasReturned(_version, Link.Source))
        {
            throw new S3TargetRefusalException(
                ReplicationFaultKind.TwoWay, "This bucket has sent it before, and replication has brought it back. Remove one direction.");
        }

        var sent = new VersionRow
        {
            Attributes = new Attributes(_version.Attributes ?? new Attributes()) { SseS3 = false },
            Tags = { _version.Tags },
            Retention = CopyFields.RunningOf(_version, Link.NowMs),
            LegalHold = _version.LegalHold,
            InnerSeal = _version.InnerSeal is { } seal ? S3TargetChecks.SealOf(seal, rule) : null,
        };
        if (rule is { StorageClass.Length: > 0 })
            sent.Attributes.StorageClass = rule.StorageClass;
        if (sent.InnerSeal is not null)
            await Link.Checks.RequireKmsAsync(key.Name(), sent.InnerSeal, Link.Cancel).ConfigureAwait(false);
        else if (ReplicaEncryption.IsRequired(Link, _version))
            sent.Attributes.SseS3 = await Link.Checks.RequireSseS3Async(key.Name(), Link.Cancel).ConfigureAwait(false);
        return sent;
    }

    // They are numbered anew, because stores with checksums take no gaps. The ETag does not depend on the numbers.
    private async Task<List<PartRow>> PartsAsync()
    {
        List<PartRow> parts = [];
        var list = new ListVersionParts
        {
            Bucket = Link.View.Link.Bucket,
            Key = key.Key,
            VersionId = VersionId.Format(_version),
            Limit = PartsPage,
        };
        for (bool hasMore = _version.Parts > 0; hasMore;)
        {
            QueryResult page = await Link.Store.QueryAsync(new Query { ListVersionParts = list }, Link.Cancel)
                .ConfigureAwait(false);
            PlainBytes.RequireSame(_version, page);
            foreach (PartRow part in page.Parts.Select(one => one.Row))
            {
                Add(part.Size, part.Etag, part.Checksum);
                list.After = part.Number;
            }

            hasMore = page.Truncated;
        }

        return parts.Count == 0 && _version.Size > BodyBytesMax ? Cut(PieceBytes) : parts;

        void Add(ulong size, string etag, Checksum? checksum) => parts.Add(new PartRow
        {
            Number = (uint)parts.Count + 1,
            Offset = parts is [.., var last] ? last.Offset + last.Size : 0,
            Size = size,
            Etag = etag,
            Checksum = checksum,
        });
    }

    private List<PartRow> Cut(ulong bytes)
    {
        List<PartRow> parts = [];
        for (ulong at = 0; at < _version.Size; at += bytes)
            parts.Add(new PartRow { Number = (uint)parts.Count + 1, Offset = at, Size = Math.Min(bytes, _version.Size - at) });
        return parts;
    }

    // With the size of the largest part there are no more parts than before, and none but the last is too small.
    private bool TryEqualize(ref List<PartRow> parts)
    {
        ulong partBytes = parts.Select(part => part.Size).DefaultIfEmpty().Max();
        if (!Link.MayDegrade || parts.SkipLast(1).All(part => part.Size == partBytes))
            return false;
        parts = Cut(partBytes);
        return _hasEqualParts = true;
    }

    private async Task<S3TargetVersion> PutWholeAsync()
    {
        await AbortAsync(key, slot).ConfigureAwait(false);
        Checksum? checksum = _sent.Checksum?.Type == ChecksumType.ChecksumFullObject ? _sent.Checksum : null;
        var whole = new PartRow { Size = _version.Size, Etag = _version.Etag, Checksum = checksum };
        await using Stream body = await OpenAsync(whole).ConfigureAwait(false);
        return await Link.Other.PutAsync(key.Name(), _sent, whole, body, Link.Cancel).ConfigureAwait(false);
    }

    private async Task<S3TargetVersion> PutPartsAsync(List<PartRow> parts)
    {
        IReadOnlyList<PartRow>? stored = null;
        if (slot.Copy.Upload is { } begun && begun.Position.Equals(_version.Position) && begun.HasEqualParts == _hasEqualParts
            && (!begun.HasChecksums || _sent.Checksum is not null))
            stored = await Link.Other.PartsAsync(key.Name(), begun.Id, Link.Cancel).ConfigureAwait(false);
        if (WasResumed = stored is not null)
        {
            // The upload has the attributes of its beginning.
            _sent.Checksum = slot.Copy.Upload!.HasChecksums ? _sent.Checksum : null;
            Dropped = [.. Dropped.Union(slot.Copy.Upload.Dropped)];
        }
        else
        {
            await AbortAsync(key, slot).ConfigureAwait(false);
            string id = await Link.Other.BeginAsync(key.Name(), _sent, Link.Cancel).ConfigureAwait(false);
            slot.Copy.Upload = new S3ReplicaUpload
            {
                Position = _version.Position,
                Id = id,
                HasChecksums = _sent.Checksum is not null,
                HasEqualParts = _hasEqualParts,
                Dropped = { Link.MayDegrade ? DroppedAttributes.Bounded(Dropped) : [] },
            };
            await storeCopies().ConfigureAwait(false);
        }

        string upload = slot.Copy.Upload!.Id;
        ILookup<(uint, ulong), string> etags = (stored ?? []).ToLookup(part => (part.Number, part.Size), part => part.Etag);
        List<PartRow> sent = [.. parts.Select(
            part => new PartRow(part) { Checksum = _sent.Checksum is null ? null : part.Checksum })];
        foreach (PartRow part in sent)
            part.Etag = etags[(part.Number, part.Size)].FirstOrDefault()
                ?? await PutPartAsync(upload, part).ConfigureAwait(false);
        S3TargetVersion written = await Link.Other.CompleteAsync(key.Name(), upload, _sent, sent, Link.Cancel)
            .ConfigureAwait(false);
        slot.Copy.Upload = null;
        return written;
    }

    private async Task<string> PutPartAsync(string upload, PartRow part)
    {
        await using Stream body = await OpenAsync(part).ConfigureAwait(false);
        return await Link.Other.PutPartAsync(key.Name(), upload, part, body, Link.Cancel).ConfigureAwait(false);
    }

    // The store checks the bytes against their MD5. If the ETag may be none, they are read twice.
    private async Task<Stream> OpenAsync(PartRow part)
    {
        if (!_trustsEtags || part.Etag.Length != Md5Digits || !part.Etag.All(char.IsAsciiHexDigit))
        {
            part.Etag = Convert.ToHexStringLower(
                await PlainBytes.HashAsync(Link, _version, part.Offset, part.Size, HashAlgorithmName.MD5).ConfigureAwait(false));
        }

        return await PlainBytes.OpenAsync(Link, _version, part.Offset, part.Size, isPaced: true).ConfigureAwait(false);
    }
}
