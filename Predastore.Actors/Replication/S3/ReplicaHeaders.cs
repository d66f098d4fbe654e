using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// The headers, metadata and tags with which one version is written. When the target rejects them, it gives up as little as it
/// can: first entries of the label, then the attributes that the target objects to. Not thread-safe.
/// </summary>
/// <param name="key">Its key.</param>
/// <param name="version">The version.</param>
/// <param name="wanted">All that the replica should have.</param>
internal sealed class ReplicaHeaders(S3TargetKey key, VersionRow version, VersionRow wanted)
{
    // AWS counts names and values. MinIO also counts "x-amz-meta-" for each entry.
    private const int MetadataBytesMax = 2048, PrefixBytes = 11;

    private LabelForm _form;
    private List<string> _oversized = [];
    private int _sizeRefusals;

    /// <summary>The names of what is left out.</summary>
    public HashSet<string> Dropped { get; } = [.. key.Link.State.HasTags ? [] : wanted.Tags.Select(DroppedAttributes.OfTag)];

    private S3TargetPair Link => key.Link;

    // An administrator has chosen the storage class of a rule, so its refusal is a failure.
    private List<string> Droppable => [.. DroppedAttributes.NamesOf(wanted).Except(Dropped).Where(
        name => name != DroppedAttributes.StorageClass || Link.View.RuleOf(version) is not { StorageClass.Length: > 0 })];

    /// <summary>What to send now.</summary>
    public VersionRow Row() => RowWithout(Dropped, _form);

    /// <summary>False if nothing that may be left out would help.</summary>
    public async Task<bool> TryReduceAsync(Objection objection) => objection switch
    {
        Objection.StorageClass => Drop(Droppable.Where(name => name == DroppedAttributes.StorageClass)),
        Objection.MetadataSize when _form == LabelForm.Full => Shorten(LabelForm.WithoutId),
        _ when !Link.MayDegrade => objection == Objection.Header && Shorten(LabelForm.WithoutId),
        Objection.MetadataSize => Shorten(LabelForm.IdOnly) || DropOversized(),
        Objection.Tagging => Drop(Droppable.Where(DroppedAttributes.IsTag)),
        Objection.Tag => Drop(await RejectedTagsAsync().ConfigureAwait(false)),
        Objection.Header => await TryDropRejectedAsync().ConfigureAwait(false),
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
        row.Attributes.UserMetadata.AddRange(CopyLabel.EntriesFor(version, Link.Source, form));
        return row;
    }

    // It tries the limit as AWS counts it, and then chooses again as MinIO does. After that the largest entry goes each time.
    private bool DropOversized()
    {
        if (_sizeRefusals++ == 0 && Drop(_oversized = Oversized(prefixBytes: 0)))
            return true;
        Dropped.ExceptWith(_oversized);
        _oversized = [];
        return Drop(Oversized(PrefixBytes)) || Drop(Row().Attributes.UserMetadata.Where(entry => !CopyLabel.IsEntry(entry))
            .OrderBy(entry => BytesOf(entry, 0)).TakeLast(1).Select(DroppedAttributes.OfMetadata));
    }

    // The smallest entry that frees enough, or else the largest ones.
    private List<string> Oversized(int prefixBytes)
    {
        List<Pair> all = [.. Row().Attributes.UserMetadata];
        List<Pair> left = [.. all.Where(entry => !CopyLabel.IsEntry(entry)).OrderBy(entry => BytesOf(entry, 0))];
        List<string> names = [];
        for (int excess = all.Sum(entry => BytesOf(entry, prefixBytes)) - MetadataBytesMax; excess > 0 && left.Count > 0;)
        {
            Pair chosen = left.Find(entry => BytesOf(entry, prefixBytes) >= excess) ?? left[^1];
            left.Remove(chosen);
            names.Add(DroppedAttributes.OfMetadata(chosen));
            excess -= BytesOf(chosen, prefixBytes);
        }

        return names;
    }

    // A target may check tags only in PutObject. Then a trial shows nothing, and all tags stay behind.
    private async Task<List<string>> RejectedTagsAsync()
    {
        List<string> tags = Droppable.FindAll(DroppedAttributes.IsTag);
        return tags.Count > 1 && await TakesAsync([], _form).ConfigureAwait(false)
            && await DroppedAttributes.RejectedAsync([], tags, some => TakesAsync(some, _form)).ConfigureAwait(false)
                is [_, ..] rejected
            ? rejected
            : tags;
    }

    // The target has not said what it objects to. Nothing is dropped unless trials show that it helps.
    private async Task<bool> TryDropRejectedAsync()
    {
        List<string> all = Droppable;
        if (all.Count == 0 || !await TakesAsync([], _form).ConfigureAwait(false))
            return false;
        for (LabelForm form = _form; form <= LabelForm.IdOnly; form++)
        {
            if (await TakesAsync(all, form).ConfigureAwait(false))
                return Shorten(form);
        }

        return Drop(await DroppedAttributes.RejectedAsync([], all, some => TakesAsync(some, _form)).ConfigureAwait(false));
    }

    // A trial stores nothing. It has the locks and the encryption of the version, and of all else only what is named.
    private async Task<bool> TakesAsync(List<string> names, LabelForm form)
    {
        try
        {
            VersionRow row = RowWithout([.. Dropped, .. Droppable.Except(names)], form);
            await Link.Other.TryWriteAsync(key.Name(), row, asksEncryption: false, Link.Cancel).ConfigureAwait(false);
            return true;
        }
        catch (S3TargetRefusalException refusal) when (refusal.Objection != Objection.None)
        {
            return false;
        }
    }
}
