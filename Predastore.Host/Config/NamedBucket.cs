using Predastore.Http.Policies;
using Predastore.Http.Protocol;

namespace Predastore.Host.Config;

/// <summary>A bucket of <see cref="NodeSetting.Buckets"/>.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Policy">Gives everyone access; null for none.</param>
internal sealed record NamedBucket(string Name, string? Policy)
{
    /// <summary>Reads <c>NAME</c>, or <c>NAME:ACCESS</c> with the words of <c>mc anonymous set</c>.</summary>
    /// <exception cref="StartupException">It names no bucket.</exception>
    public static NamedBucket Parse(string word, Given given)
    {
        string[] parts = word.Split(':', 2);
        if (!ResourceName.IsValidBucket(parts[0]))
            throw given.Wrong($"\"{parts[0]}\" is not a bucket name; use 3 to 63 lower-case letters, digits, '-' and '.'");
        return new(parts[0], parts.ElementAtOrDefault(1) switch
        {
            null or "none" or "private" => null,
            "download" => AnonymousPolicy.Of(parts[0], downloads: true, uploads: false),
            "upload" => AnonymousPolicy.Of(parts[0], downloads: false, uploads: true),
            "public" => AnonymousPolicy.Of(parts[0], downloads: true, uploads: true),
            var other => throw given.Wrong($"\"{other}\" is not an access level; write download, upload, public or none"),
        });
    }

    /// <summary>The buckets of some settings, for one account.</summary>
    public static IEnumerable<BucketEntry> EntriesOf(SettingValues settings, string region, string account)
        => settings.Of(NodeSetting.Buckets).DistinctBy(bucket => bucket.Name)
            .Select(bucket => new BucketEntry(bucket.Name, region, account, Public: false, 1) { Policy = bucket.Policy });
}
