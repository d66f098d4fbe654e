using System.Security.Cryptography;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Foreign;

/// <summary>
/// Writes one object to the store. It keeps the sizes of the parts, so the ETag stays, and goes on with an upload that was begun.
/// If the store refuses the storage class of the object or its kind of checksum, the object goes without. Not thread-safe.
/// </summary>
/// <param name="key">Its key.</param>
/// <param name="slot">Its version. The copy gets the id of the upload.</param>
/// <param name="storeCopies">Makes the cluster store the copy.</param>
internal sealed class VersionUpload(ForeignKey key, Slot slot, Func<Task> storeCopies)
{
    // S3 takes no larger body. A move may have stored an object in one piece that had parts.
    private const ulong BodyBytesMax = 5UL << 30, PieceBytes = 1UL << 30;
    private const int Md5Digits = 32;
    private const uint PartsPage = 1000;

    private readonly VersionRow _version = slot.Version!;
    private VersionRow _sent = new();
    private bool _trustsEtags;

    public bool WasResumed { get; private set; }

    private ForeignLink Link => key.Link;

    public static bool CanSend(VersionRow version) => version.InnerSeal?.Kind != InnerSealKind.InnerSealCustomer;

    /// <summary>Ends the upload that a slot has begun there, if there is one.</summary>
    public static async Task AbortAsync(ForeignKey key, Slot slot)
    {
        if (slot.Copy.Upload is { } upload)
            await key.Link.Other.AbortAsync(key.Name(), upload.Id, key.Link.Cancel).ConfigureAwait(false);
        slot.Copy.Upload = null;
    }

    public async Task<ForeignWritten> RunAsync()
    {
        LinkRule? rule = Link.View.RuleOf(_version);
        _sent = Describe(rule);
        if (_sent.InnerSeal is { } seal)
            await Link.Checks.RequireKmsAsync(key.Name(), seal, Link.Cancel).ConfigureAwait(false);

        List<PartRow> parts = await PartsAsync().ConfigureAwait(false);
        (ChecksumAlgorithm, ChecksumType, bool) kind =
            (_sent.Checksum?.Algorithm ?? default, _sent.Checksum?.Type ?? default, parts.Count > 0);
        if (Link.Checks.RefusedChecksums.ContainsKey(kind) || parts.Exists(part => part.Checksum?.Algorithm != kind.Item1))
            _sent.Checksum = null;
        _trustsEtags = _version.InnerSeal is null && !Stamp.IsImported(_version.Position);

        for (bool blamesChecksum = false; ;)
        {
            try
            {
                ForeignWritten written = await (parts.Count > 0 ? PutPartsAsync(parts) : PutWholeAsync()).ConfigureAwait(false);
                if (blamesChecksum)
                    Link.Checks.RefusedChecksums[kind] = true;
                return written;
            }
            catch (ForeignRefusalException refusal) when (refusal.Objection != Objection.None)
            {
                if (refusal.Objection == Objection.StorageClass && _sent.Attributes.StorageClass.Length > 0
                    && rule is not { StorageClass.Length: > 0 })
                    _sent.Attributes.StorageClass = "";
                else if (refusal.Objection == Objection.Digest && _trustsEtags)
                    _trustsEtags = false;
                else if (refusal.Objection != Objection.StorageClass && _sent.Checksum is not null)
                    (_sent.Checksum, blamesChecksum) = (null, refusal.Objection == Objection.Header);
                else
                    throw;
            }
        }
    }

    private VersionRow Describe(LinkRule? rule)
    {
        if (!CanSend(_version))
        {
            throw new ForeignRefusalException(
                LinkFault.Unsupported,
                "A client has encrypted it with its own key (SSE-C), so the cluster cannot open it for another store. "
                + "Only a Predastore with a link key can take it.");
        }

        if (CopyLabel.HasReturned(_version, Link.Source))
        {
            throw new ForeignRefusalException(
                LinkFault.TwoWay, "This bucket has sent it before, and replication has brought it back. Remove one direction.");
        }

        var sent = new VersionRow
        {
            Attributes = CopyLabel.Labelled(_version, Link.Source),
            Tags = { Link.State.HasTags ? _version.Tags : [] },
            Retention = CopyFields.RunningOf(_version, Link.NowMs),
            LegalHold = _version.LegalHold,
            Checksum = _version.Checksum is { Algorithm: not ChecksumAlgorithm.ChecksumNone } checksum ? checksum : null,
            InnerSeal = _version.InnerSeal is { } seal ? ForeignChecks.SealOf(seal, rule) : null,
        };
        if (rule is { StorageClass.Length: > 0 })
            sent.Attributes.StorageClass = rule.StorageClass;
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

        for (ulong left = parts.Count == 0 && _version.Size > BodyBytesMax ? _version.Size : 0; left > 0; left -= parts[^1].Size)
            Add(Math.Min(left, PieceBytes), "", null);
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

    private async Task<ForeignWritten> PutWholeAsync()
    {
        await AbortAsync(key, slot).ConfigureAwait(false);
        Checksum? checksum = _sent.Checksum?.Type == ChecksumType.ChecksumFullObject ? _sent.Checksum : null;
        var whole = new PartRow { Size = _version.Size, Etag = _version.Etag, Checksum = checksum };
        await using Stream body = await OpenAsync(whole).ConfigureAwait(false);
        return await Link.Other.PutAsync(key.Name(), _sent, whole, body, Link.Cancel).ConfigureAwait(false);
    }

    private async Task<ForeignWritten> PutPartsAsync(List<PartRow> parts)
    {
        IReadOnlyList<PartRow>? stored = null;
        if (slot.Copy.Upload is { } begun && begun.Position.Equals(_version.Position)
            && (!begun.HasChecksums || _sent.Checksum is not null))
            stored = await Link.Other.PartsAsync(key.Name(), begun.Id, Link.Cancel).ConfigureAwait(false);
        if (WasResumed = stored is not null)
        {
            _sent.Checksum = slot.Copy.Upload!.HasChecksums ? _sent.Checksum : null;
        }
        else
        {
            await AbortAsync(key, slot).ConfigureAwait(false);
            string id = await Link.Other.BeginAsync(key.Name(), _sent, Link.Cancel).ConfigureAwait(false);
            slot.Copy.Upload = new ForeignUpload
            {
                Position = _version.Position,
                Id = id,
                HasChecksums = _sent.Checksum is not null,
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
        ForeignWritten written = await Link.Other.CompleteAsync(key.Name(), upload, _sent, sent, Link.Cancel)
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
