using System.Globalization;
using Predastore.Http.Protocol;
using Predastore.Shards;
using static Predastore.Host.Config.NodeSetting;

namespace Predastore.Host.Config;

/// <summary><c>[backup]</c> as one value, so that a running node can tell whether its schedule has changed.</summary>
/// <param name="Repository">An absolute directory, or <c>s3://BUCKET/PREFIX</c>.</param>
/// <param name="Every">The time between two backups.</param>
/// <param name="At">A time of day in UTC at which one is due.</param>
public sealed record BackupTable(string Repository, TimeSpan Every, TimeSpan At)
{
    private const string BucketScheme = "s3://";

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

    /// <summary>Null if the settings have no schedule.</summary>
    internal static BackupTable? Of(SettingValues settings) => !settings.Has(Backup) ? null : new(
        settings.Of(BackupRepository), settings.Of(BackupEvery), settings.Of(BackupAt).ToTimeSpan())
    {
        Endpoint = settings.Of(BackupEndpoint),
        Region = settings.Of(BackupRegion),
        KeyId = settings.Of(BackupKeyId),
        SecretFile = settings.Of(BackupSecretFile),
        Ca = settings.Of(BackupCa),
        Keep = (settings.Of(KeepLast), settings.Of(KeepDaily), settings.Of(KeepWeekly), settings.Of(KeepMonthly)),
    };

    internal static bool IsBucket(string place) => place.StartsWith(BucketScheme, StringComparison.Ordinal);

    /// <summary>True for <c>s3://BUCKET/PREFIX</c>.</summary>
    internal static bool IsBucketAndPrefix(string place)
        => place[BucketScheme.Length..].TrimEnd('/').Split('/') is [var bucket, _, ..] path
        && !path.Any(part => part is "" or "." or "..") && !bucket.Contains(':', StringComparison.Ordinal);

    internal static string RepositoryOf(Given given)
    {
        (var key, string place) = ((GivenInFile)given, given.Text);
        if (IsBucket(place) ? !IsBucketAndPrefix(place) : place.Contains("://", StringComparison.Ordinal))
            throw given.Wrong("repository must be a directory, or a URL like s3://backups/predastore");
        if (LocalPaths.WhyUnexpanded(place, key.Beside(".")) is { } why)
            throw given.Wrong($"repository {why}");
        return IsBucket(place) ? place : key.Beside(place);
    }

    internal static TimeSpan EveryOf(Given given)
        => DurationText.TryParse(given.Text, out TimeSpan every) && every is { TotalMinutes: >= 1, TotalDays: <= 31 }
            ? every : throw given.Wrong("every must be a duration from 1m to 31d; write it like \"30m\", \"6h\" or \"1d\"");

    internal static TimeOnly AtOf(Given given)
        => TimeSpan.TryParseExact(given.Text, @"h\:mm", CultureInfo.InvariantCulture, out TimeSpan at)
            ? TimeOnly.FromTimeSpan(at) : throw given.Wrong("at must be a time of day in UTC; write it like \"02:30\"");

    internal static void Check(SettingValues backup)
    {
        if (!IsBucket(backup.Of(BackupRepository)))
        {
            if (Array.Find([BackupEndpoint, BackupRegion, BackupKeyId, BackupSecretFile, BackupCa], backup.Has) is { } row)
                throw backup.Wrong(row, $"{row.Key} has no effect on a directory; remove it, or begin repository with s3://");
            return;
        }

        if (Array.Find([BackupEndpoint, BackupKeyId, BackupSecretFile], row => !backup.Has(row)) is { } missing)
            throw backup.Missing(missing, "a repository in a bucket needs endpoint, access_key_id and secret_file");
        if (!Urls.TryParse(backup.Of(BackupEndpoint)!, out Uri? url)
            || url is not { Scheme: "https" or "http", Query: "", UserInfo: "" })
            throw backup.Wrong(BackupEndpoint, "endpoint is not a valid URL; write it like \"https://s3.example.com\"");
        if (url.Scheme == "http" && !HostAddress.IsLoopback(url.Host))
        {
            throw backup.Wrong(
                BackupEndpoint, "endpoint uses plain HTTP, which is allowed only on loopback; use https or a tunnel");
        }

        if (url.Scheme == "http" && backup.Has(BackupCa))
            throw backup.Wrong(BackupCa, "ca has no effect without TLS; begin endpoint with https://");
        if (backup.Of(BackupRegion)?.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.') == false)
            throw backup.Wrong(BackupRegion, "region is not a valid region name; write it like \"eu-west-1\"");
    }
}
