using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// A target or a proxy may map two keys to one object, by dropping a leading slash or by ignoring case. This finds out whether
/// the object under a key belongs to another key, so that it is neither overwritten nor deleted. Not thread-safe.
/// </summary>
internal sealed class KeyAliases(S3TargetKey key)
{
    private const string Advice = "Rename the object, or leave it out of the rule.";

    private Task<S3TargetRefusalException?>? _renaming;

    private S3TargetPair Link => key.Link;

    /// <summary>The same text for keys that a target is likely to confuse.</summary>
    public static string Fold(string key) => string.Join(
        '/', key.ToUpperInvariant().Split('/', '\\').Select(name => name.TrimEnd(' ', '.')).Where(name => name.Length > 0));

    /// <summary>Null unless the target says that it would store this key under another one.</summary>
    public Task<S3TargetRefusalException?> RenamingAsync() => _renaming ??= AskForNameAsync();

    /// <summary>Null unless the current object or delete marker of the target belongs to another key.</summary>
    /// <param name="top">What the target has answered for this key.</param>
    /// <param name="slots">Versions of this key that are at hand.</param>
    public async Task<Collision?> CollisionAsync(VersionRow? top, IEnumerable<Slot> slots)
    {
        CopyLabel? label = CopyLabel.Of(top);
        if (top is null || (top.DeleteMarker && !Link.State.HasVersions)
            || (label?.KeyHash is not null && !label.IsOfOtherKey(key.Key)))
            return null;

        bool isUnclear = top.DeleteMarker || label is { KeyHash: null };
        if (isUnclear && (slots.Any(slot => Owns(slot, top)) || await RowsOf(key).AnyAsync(
            slot => Owns(slot, top), Link.Cancel).ConfigureAwait(false)))
            return null;
        if (await RenamingAsync().ConfigureAwait(false) is { } renaming)
            return new Collision(renaming);
        if (!isUnclear)
            return label is null ? null : Taken();

        // Release 0.3.0 has sent "/k" to targets that store it as "k". That replica gives way once it is no longer COMPLETED.
        var slashed = new S3TargetKey(Link, "/" + key.Key);
        if (await RowsOf(slashed).AnyAsync(slot => Owns(slot, top), Link.Cancel).ConfigureAwait(false))
        {
            return new Collision(await slashed.DueAsync().AnyAsync(Link.Cancel).ConfigureAwait(false) ? null : new(
                ReplicationFaultKind.Conflict,
                "The target drops leading slashes, and holds the replica of the same key with a leading slash in its place. "
                + "Run 's3d admin replication verify': that key then fails, and this one is sent."));
        }

        return await IsListedForOtherKeyAsync().ConfigureAwait(false) ? Taken() : null;
    }

    private static Collision Taken() => new(new S3TargetRefusalException(
        ReplicationFaultKind.Conflict,
        "The target holds the replica of another key under this name. Either it maps two keys to one, for example by ignoring "
        + $"case, or somebody has copied a replica there. {Advice} If it is a copy, delete it there."));

    private static IAsyncEnumerable<Slot> RowsOf(S3TargetKey of)
        => of.CoveredAsync().Concat(of.DueAsync()).Select(one => new Slot(one.Row));

    // Only what a file system or a proxy would treat as a path is worth two more requests.
    private static bool LooksLikePath(string key) => key.Contains('\\', StringComparison.Ordinal)
        || key.Split('/') is var names && (names.SkipLast(1).Contains("") || names.Any(name => name is "." or ".."));

    private bool Owns(Slot slot, VersionRow top) => top.DeleteMarker
        ? slot.Ids.Concat(slot.Copy.Replaced).Contains(top.ForeignId)
        : CopyLabel.Of(top) is { } label && label.Source == Link.Source
            && (label.Stamp.Equals(slot.Position) || label.Stamp.Equals(slot.Copy.Position));

    // The response to CreateMultipartUpload names the key as the target has understood it.
    private async Task<S3TargetRefusalException?> AskForNameAsync()
    {
        if (!LooksLikePath(key.Key))
            return null;
        string named;
        try
        {
            named = (await Link.Other.TryWriteAsync(key.Name(), new VersionRow(), asksEncryption: false, Link.Cancel)
                .ConfigureAwait(false)).Key;
        }
        catch (S3TargetRefusalException)
        {
            // The write itself reports a key or a permission that the target refuses.
            return null;
        }

        // Some targets encode the key, and a proxy may add a prefix.
        string[] readings = [named, Uri.UnescapeDataString(named), Uri.UnescapeDataString(named.Replace('+', ' '))];
        return named.Length == 0 || readings.Any(one => one.TrimEnd().EndsWith(key.Key.TrimEnd(), StringComparison.Ordinal))
            ? null
            : new S3TargetRefusalException(
                ReplicationFaultKind.Unsupported,
                $"The target would store it under a different key, where it could replace another object. {Advice} "
                + $"The key there would be '{named}'.");
    }

    // A listing has the keys as they are stored. A delete marker has no label, so the version below it tells whose it is.
    private async Task<bool> IsListedForOtherKeyAsync()
    {
        SourcePage page = await Link.Other.ListAsync(Link.View.Link.Target, key.Key, "", null, Link.Cancel)
            .ConfigureAwait(false);
        List<ListedVersion> lines = [.. page.Versions.Where(line => line.Key == key.Key)];
        if (lines.Count == 0)
            return page.Next is null;
        return lines[0].DeleteMarker && lines.Find(line => !line.DeleteMarker) is { } below
            && CopyLabel.Of(await key.HeadAsync(below.Id).ConfigureAwait(false))?.IsOfOtherKey(key.Key) == true;
    }
}

/// <summary>The current object of the target belongs to another key.</summary>
/// <param name="Refusal">Why this key must not be written; null if it may replace that object.</param>
internal sealed record Collision(S3TargetRefusalException? Refusal);
