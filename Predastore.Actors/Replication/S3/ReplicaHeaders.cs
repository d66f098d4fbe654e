using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// The headers, metadata and tags with which one version is written. When the target rejects them, as little as possible is
/// dropped: first entries of the label, then the attributes that the target rejects. Not thread-safe.
/// </summary>
/// <param name="key">Its key.</param>
/// <param name="version">The version.</param>
/// <param name="wanted">Everything that the replica should have.</param>
internal sealed class ReplicaHeaders(S3TargetKey key, VersionRow version, VersionRow wanted)
{
    // AWS counts names and values. MinIO also counts "x-amz-meta-" for each entry.
    private const int MetadataBytesMax = 2048, PrefixBytes = 11;

    private LabelForm _form;
    private List<string> _oversized = [];
    private int _sizeRefusals;

    /// <summary>The names of the dropped attributes.</summary>
    public HashSet<string> Dropped { get; } =
        [.. key.Context.TargetBucket.HasTags ? [] : wanted.Tags.Select(DroppedAttributes.OfTag)];

    private S3TargetContext Context => key.Context;

    // An administrator has chosen the storage class of a rule, so it is never dropped: the version fails.
    private List<string> Droppable => [.. DroppedAttributes.NamesOf(wanted).Except(Dropped).Where(
        name => name != DroppedAttributes.StorageClass || Context.View.RuleOf(version) is not { StorageClass.Length: > 0 })];

    /// <summary>What to send now.</summary>
    public VersionRow Row() => RowWithout(Dropped, _form);

    /// <summary>Drops something in response to a rejection. False if nothing that may be dropped would help.</summary>
    public async Task<bool> TryReduceAsync(Rejection rejection) => rejection switch
    {
        Rejection.StorageClass => Drop(Droppable.Where(name => name == DroppedAttributes.StorageClass)),
        Rejection.MetadataSize when _form == LabelForm.Full => Shorten(LabelForm.WithoutId),
        _ when !Context.MayDegrade => rejection == Rejection.Header && Shorten(LabelForm.WithoutId),
        Rejection.MetadataSize => Shorten(LabelForm.IdOnly) || DropOversized(),
        Rejection.Tagging => Drop(Droppable.Where(DroppedAttributes.IsTag)),
        Rejection.Tag => Drop(await RejectedTagsAsync().ConfigureAwait(false)),
        Rejection.Header => await TryDropRejectedAsync().ConfigureAwait(false),
        _ => false,
    };

    private static int BytesOf(Pair entry, int prefixBytes) => prefixBytes + entry.Name.Length + entry.Value.Length;

    private bool Shorten(LabelForm form)
    {
        bool isShorter = form > _form;
        _form = isShorter ? form : _form;
        return isShorter;
    }

    private bool Drop(IEnumerable<string> names)
    {
        int before = Dropped.Count;
        Dropped.UnionWith([.. names]);
        return Dropped.Count > before;
    }

    private VersionRow RowWithout(HashSet<string> names, LabelForm form)
    {
        VersionRow row = DroppedAttributes.Without(wanted, names);
        row.Attributes.UserMetadata.AddRange(ReplicaLabel.EntriesFor(version, Context.SourceId, form));
        return row;
    }

    // First applies the size limit as AWS counts it, then as MinIO does. After that, each rejection drops the largest entry.
    private bool DropOversized()
    {
        if (_sizeRefusals++ == 0 && Drop(_oversized = Oversized(prefixBytes: 0)))
            return true;
        Dropped.ExceptWith(_oversized);
        _oversized = [];
        return Drop(Oversized(PrefixBytes)) || Drop(Row().Attributes.UserMetadata.Where(entry => !ReplicaLabel.IsEntry(entry))
            .OrderBy(entry => BytesOf(entry, 0)).TakeLast(1).Select(DroppedAttributes.OfMetadata));
    }

    // The smallest entry that frees enough, or else the largest ones.
    private List<string> Oversized(int prefixBytes)
    {
        List<Pair> all = [.. Row().Attributes.UserMetadata];
        List<Pair> candidates = [.. all.Where(entry => !ReplicaLabel.IsEntry(entry)).OrderBy(entry => BytesOf(entry, 0))];
        List<string> names = [];
        for (int excess = all.Sum(entry => BytesOf(entry, prefixBytes)) - MetadataBytesMax; excess > 0 && candidates.Count > 0;)
        {
            Pair chosen = candidates.Find(entry => BytesOf(entry, prefixBytes) >= excess) ?? candidates[^1];
            candidates.Remove(chosen);
            names.Add(DroppedAttributes.OfMetadata(chosen));
            excess -= BytesOf(chosen, prefixBytes);
        }

        return names;
    }

    // A target may check tags only in PutObject. Then a trial shows nothing, and all tags are dropped.
    private async Task<List<string>> RejectedTagsAsync()
    {
        List<string> tags = Droppable.FindAll(DroppedAttributes.IsTag);
        return tags.Count > 1 && await AcceptsAsync([], _form).ConfigureAwait(false)
            && await DroppedAttributes.RejectedAsync([], tags, subset => AcceptsAsync(subset, _form)).ConfigureAwait(false)
                is [_, ..] rejected
            ? rejected
            : tags;
    }

    // The target has not said what it rejects. Nothing is dropped unless trial writes show that it helps.
    private async Task<bool> TryDropRejectedAsync()
    {
        List<string> all = Droppable;
        if (all.Count == 0 || !await AcceptsAsync([], _form).ConfigureAwait(false))
            return false;
        for (LabelForm form = _form; form <= LabelForm.IdOnly; form++)
        {
            if (await AcceptsAsync(all, form).ConfigureAwait(false))
                return Shorten(form);
        }

        return Drop(await DroppedAttributes.RejectedAsync([], all, subset => AcceptsAsync(subset, _form)).ConfigureAwait(false));
    }

    // A trial write stores nothing. It has the version's locks and encryption, and otherwise only the named attributes.
    private async Task<bool> AcceptsAsync(List<string> names, LabelForm form)
    {
        try
        {
            VersionRow row = RowWithout([.. Dropped, .. Droppable.Except(names)], form);
            await Context.Client.TryWriteAsync(key.Name(), row, asksEncryption: false, Context.Cancel).ConfigureAwait(false);
            return true;
        }
        catch (S3TargetRefusalException refusal) when (refusal.Rejection != Rejection.None)
        {
            return false;
        }
    }
}
