using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// A target or a proxy may map two keys to one object, by dropping a leading slash or by ignoring case. This class detects
/// whether the object under a key belongs to another key, so that it is neither overwritten nor deleted. Not thread-safe.
/// </summary>
internal sealed class KeyAliases(S3TargetKey key)
{
    private const string Advice = "Rename the object, or exclude it from the rule.";

    private Task<S3TargetRefusalException?>? _renaming;

    private S3TargetContext Context => key.Context;

    /// <summary>The same text for keys that a target is likely to confuse.</summary>
    public static string Normalize(string key) => string.Join(
        '/', key.ToUpperInvariant().Split('/', '\\').Select(name => name.TrimEnd(' ', '.')).Where(name => name.Length > 0));

    /// <summary>Null unless the target says that it would store this key under another one.</summary>
    public Task<S3TargetRefusalException?> RenamingAsync() => _renaming ??= DetectRenamingAsync();

    /// <summary>Null unless the current object or delete marker of the target belongs to another key.</summary>
    /// <param name="current">The target's current version for this key.</param>
    /// <param name="slots">The versions of this key that are already loaded.</param>
    public async Task<Collision?> CollisionAsync(VersionRow? current, IEnumerable<VersionSlot> slots)
    {
        ReplicaLabel? label = ReplicaLabel.Of(current);
        if (current is null || (current.DeleteMarker && !Context.TargetBucket.HasVersions)
            || (label?.KeyHash is not null && !label.IsOfOtherKey(key.Key)))
            return null;

        bool isAmbiguous = current.DeleteMarker || label is { KeyHash: null };
        if (isAmbiguous && (slots.Any(slot => Owns(slot, current)) || await RowsOf(key).AnyAsync(
            slot => Owns(slot, current), Context.Cancel).ConfigureAwait(false)))
            return null;
        if (await RenamingAsync().ConfigureAwait(false) is { } renaming)
            return new Collision(renaming);
        if (!isAmbiguous)
            return label is null ? null : Occupied();

        // Release 0.3.0 sent "/k" to targets that store it as "k". That replica may be replaced once it is no longer COMPLETED.
        var slashed = new S3TargetKey(Context, "/" + key.Key);
        if (await RowsOf(slashed).AnyAsync(slot => Owns(slot, current), Context.Cancel).ConfigureAwait(false))
        {
            if (await slashed.BacklogAsync().AnyAsync(Context.Cancel).ConfigureAwait(false))
                return new Collision(Refusal: null);
            return new Collision(new S3TargetRefusalException(
                ReplicationFaultKind.Conflict,
                "The target drops leading slashes, and holds the replica of the same key with a leading slash in its place. "
                + "Run 's3d admin replication verify': that key then fails, and this one is sent."));
        }

        return await IsListedForOtherKeyAsync().ConfigureAwait(false) ? Occupied() : null;
    }

    private static Collision Occupied() => new(new S3TargetRefusalException(
        ReplicationFaultKind.Conflict,
        "The target holds the replica of another key under this name. Either it maps two keys to one, for example by ignoring "
        + $"case, or a replica was copied to this key. {Advice} If it is a copy, delete it at the target."));

    private static IAsyncEnumerable<VersionSlot> RowsOf(S3TargetKey targetKey)
        => targetKey.CoveredAsync().Concat(targetKey.BacklogAsync()).Select(one => new VersionSlot(one.Row));

    // Only a key that a file system or a proxy would normalize as a path is worth two more requests.
    private static bool LooksLikePath(string key) => key.Contains('\\', StringComparison.Ordinal)
        || key.Split('/') is var names && (names.SkipLast(1).Contains("") || names.Any(name => name is "." or ".."));

    private bool Owns(VersionSlot slot, VersionRow current) => current.DeleteMarker
        ? slot.Ids.Concat(slot.Replica.Replaced).Contains(current.ForeignId)
        : ReplicaLabel.Of(current) is { } label && label.Source == Context.SourceId
            && (label.Stamp.Equals(slot.Position) || label.Stamp.Equals(slot.Replica.Position));

    // The response to CreateMultipartUpload names the key as the target has understood it.
    private async Task<S3TargetRefusalException?> DetectRenamingAsync()
    {
        if (!LooksLikePath(key.Key))
            return null;
        string storedKey;
        try
        {
            storedKey = (await Context.Client.TryWriteAsync(key.Name(), new VersionRow(), asksEncryption: false, Context.Cancel)
                .ConfigureAwait(false)).Key;
        }
        catch (S3TargetRefusalException)
        {
            // The write itself reports a key or a permission that the target refuses.
            return null;
        }

        // Some targets encode the key, and a proxy may add a prefix.
        string[] decodings = [storedKey, Uri.UnescapeDataString(storedKey), Uri.UnescapeDataString(storedKey.Replace('+', ' '))];
        return storedKey.Length == 0 || decodings.Any(one => one.TrimEnd().EndsWith(key.Key.TrimEnd(), StringComparison.Ordinal))
            ? null
            : new S3TargetRefusalException(
                ReplicationFaultKind.Unsupported,
                $"The target would store it under a different key, where it could replace another object. {Advice} "
                + $"The key at the target would be '{storedKey}'.");
    }

    // A listing shows keys as they are stored. A delete marker has no label, so the version below it identifies its key.
    private async Task<bool> IsListedForOtherKeyAsync()
    {
        RemotePage page = await Context.Client.ListAsync(Context.View.Stream.Target, key.Key, "", null, Context.Cancel)
            .ConfigureAwait(false);
        List<ListedVersion> listed = [.. page.Versions.Where(listedVersion => listedVersion.Key == key.Key)];
        if (listed.Count == 0)
            return page.Next is null;
        return listed[0].DeleteMarker && listed.Find(listedVersion => !listedVersion.DeleteMarker) is { } below
            && ReplicaLabel.Of(await key.HeadAsync(below.Id).ConfigureAwait(false))?.IsOfOtherKey(key.Key) == true;
    }
}

/// <summary>The target's current object belongs to another key.</summary>
/// <param name="Refusal">Why this key must not be written; null if it may replace that object.</param>
internal sealed record Collision(S3TargetRefusalException? Refusal);
