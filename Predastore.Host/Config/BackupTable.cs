using System.Globalization;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Host.Config;

/// <summary><c>[backup]</c>: the repository into which the cluster backs itself up. Its paths are absolute here.</summary>
/// <param name="Repository">A folder, or <c>s3://BUCKET/PREFIX</c>.</param>
/// <param name="Every">The time between two backups.</param>
/// <param name="At">A time of day in UTC at which one is due.</param>
public sealed record BackupTable(string Repository, TimeSpan Every, TimeSpan At)
{
    private const int KeepMax = 10_000;
    private static readonly string[] BucketKeys = ["endpoint", "region", "access_key_id", "secret_file", "ca"];

    public string? Endpoint { get; init; }

    public string? Region { get; init; }

    public string? KeyId { get; init; }

    public string? SecretFile { get; init; }

    public string? Ca { get; init; }

    /// <summary>What a prune keeps after each backup. With four zeros there is no prune.</summary>
    public (int Last, int Daily, int Weekly, int Monthly) Keep { get; init; }

    /// <summary>When the next backup is due after one that began at a time. All nodes compute the same.</summary>
    public DateTimeOffset DueAfter(DateTimeOffset began)
    {
        DateTimeOffset first = DateTimeOffset.UnixEpoch + At;
        return first.AddTicks((((began - first).Ticks / Every.Ticks) + 1) * Every.Ticks);
    }

    internal static BackupTable? Read(TomlSection? backup, string source)
    {
        if (backup is null)
            return null;
        string place = backup.RequiredString("repository", "add a directory, or repository = \"s3://BUCKET/PREFIX\"");
        bool isBucket = place.StartsWith("s3://", StringComparison.Ordinal);
        if (isBucket ? !IsBucketAndPrefix(place) : place.Contains("://", StringComparison.Ordinal))
            throw backup.Error("repository", "repository must be a directory, or a URL like s3://backups/predastore");
        if (LocalPaths.WhyUnexpanded(place, Beside(".")!) is { } why)
            throw backup.Error("repository", $"repository {why}");
        var table = new BackupTable(isBucket ? place : Beside(place)!, EveryOf(backup), AtOf(backup))
        {
            Endpoint = backup.OptionalString("endpoint"),
            Region = backup.OptionalString("region"),
            KeyId = backup.OptionalString("access_key_id"),
            SecretFile = Beside(backup.OptionalString("secret_file")),
            Ca = Beside(backup.OptionalString("ca")),
            Keep = (Keep("keep_last"), Keep("keep_daily"), Keep("keep_weekly"), Keep("keep_monthly")),
        };
        backup.Done();
        if (isBucket)
            CheckStore(backup, table);
        else if (Array.Find(BucketKeys, backup.Has) is { } key)
            throw backup.Error(key, $"{key} has no effect on a directory; remove it, or begin repository with s3://");
        return table;

        string? Beside(string? path)
            => path is null ? null : Path.GetFullPath(path, Path.GetDirectoryName(Path.GetFullPath(source))!);

        int Keep(string key) => backup.OptionalInt(key, 1, KeepMax) ?? 0;
    }

    /// <summary>True for <c>s3://BUCKET/PREFIX</c>.</summary>
    internal static bool IsBucketAndPrefix(string place)
        => place["s3://".Length..].TrimEnd('/').Split('/') is [var bucket, _, ..] path
        && !path.Any(part => part is "" or "." or "..") && !bucket.Contains(':', StringComparison.Ordinal);

    private static void CheckStore(TomlSection backup, BackupTable table)
    {
        if (Array.Find(["endpoint", "access_key_id", "secret_file"], key => !backup.Has(key)) is { } missing)
            throw backup.Missing(missing, "a repository in a bucket needs endpoint, access_key_id and secret_file");
        if (!Urls.TryParse(table.Endpoint!, out Uri? url) || url is not { Scheme: "https" or "http", Query: "", UserInfo: "" })
            throw backup.Error("endpoint", "endpoint is not a valid URL; write it like \"https://s3.example.com\"");
        if (url.Scheme == "http" && !HostAddress.IsLoopback(url.Host))
            throw backup.Error("endpoint", "endpoint uses plain HTTP, which is allowed only on loopback; use https or a tunnel");
        if (url.Scheme == "http" && table.Ca is not null)
            throw backup.Error("ca", "ca has no effect without TLS; begin endpoint with https://");
        if (table.Region?.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.') == false)
            throw backup.Error("region", "region is not a valid region name; write it like \"eu-west-1\"");
    }

    private static TimeSpan EveryOf(TomlSection backup)
        => DurationText.TryParse(backup.OptionalString("every") ?? "1d", out TimeSpan every)
            && every is { TotalMinutes: >= 1, TotalDays: <= 31 }
            ? every : throw backup.Error("every", "every must be a duration from 1m to 31d; "
                + "write it like \"30m\", \"6h\" or \"1d\"");

    private static TimeSpan AtOf(TomlSection backup)
        => TimeSpan.TryParseExact(
            backup.OptionalString("at") ?? "00:00", @"h\:mm", CultureInfo.InvariantCulture, out TimeSpan at)
            ? at : throw backup.Error("at", "at must be a time of day in UTC; write it like \"02:30\"");
}
