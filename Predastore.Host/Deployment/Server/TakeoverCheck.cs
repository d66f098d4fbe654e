using System.Globalization;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Terminal;
using Predastore.Http.Migration.Volume;
using Predastore.Http.Minio.Volume;
using Predastore.Shards;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// <c>s3d server --check --import-minio</c>: reads the metadata of all objects, and prints refusals and the space plan.
/// </summary>
internal static class TakeoverCheck
{
    // The fragments and the headers of shards.
    private const double FormatFactor = 1.02;

    // With the default reserve, a conversion pauses at about this share, and a copy without a consent at the other.
    private const double ConvertedShareMax = 0.92, CopiedShareMax = 0.85;

    /// <summary>The settings with the directories of this host; null unless an import is about to begin.</summary>
    public static async Task<ServerSettings?> FindImportAsync(
        ServerSettings settings, ClusterFlags flags, CancellationToken cancel)
    {
        if (settings.TakesOver && flags.List is { } list)
            settings = settings with { Folders = await OwnDirectoriesAsync(settings, flags, list, cancel) };

        // A unit checks before each start, and must not read all objects again.
        bool hasStore = settings.AllDirectories.Any(directory => StoreFolders.IsSetUp(StorePaths.OwnOf(directory)));
        return !hasStore && settings.MinioDrives.Any(MinioVolume.IsIn) ? settings : null;
    }

    /// <exception cref="StartupException">The drives cannot be imported.</exception>
    public static async Task RunAsync(
        ServerSettings settings, ClusterFlags flags, CommandContext context, CancellationToken cancel)
    {
        VolumeImportOptions options = MinioImportStart.OptionsOf(settings)!;
        context.Out.WriteLine($"Reading the metadata of all objects in {options.Name}. MinIO can keep running.");
        VolumeSurvey survey =
            await MinioImportStart.GuardAsync(() => VolumeSurvey.TakeAsync(options, flags.List is not null, cancel));
        context.Out.WriteLine($"Found {Plural.Count(survey.Versions, "version")} with {SizeText.Format(survey.Bytes)} in "
            + $"{Plural.Count(survey.Buckets, "bucket")}, with the erasure coding "
            + $"{survey.Facts.DataShards}+{survey.Facts.ParityShards}.");
        if (flags.List is not null)
        {
            context.Out.WriteLine("This covers the erasure sets that have a drive on this host. The first start checks the "
                + "pools, the users and the configuration, which need the drives of all hosts.");
        }

        if (survey.NeedClientKeys > 0)
        {
            context.Out.WriteLine($"{Plural.Count(survey.NeedClientKeys, "version")} with SSE-C stay in MinIO's format until a "
                + "client reads them with their key.");
        }

        if (MinioKmsVariable.WarningOf(settings) is { } exposed)
            context.Error.WriteLine($"s3d: warning: {exposed}");
        bool fits = options.Mode != VolumeImportMode.Takeover || PrintPlan(survey, settings, flags, context.Out);
        foreach (string kind in survey.Unreadable)
            context.Out.WriteLine($"Cannot be imported: {kind}");
        if (survey.Unreadable.Any())
            throw new StartupException(
                $"{MinioImportStart.Flag}: some versions cannot be imported; {MinioVolumeException.MigrateOnline}");
        if (!fits)
            throw new StartupException(
                $"{MinioImportStart.Flag}: the converted data would not fit; delete objects, or add drives");
    }

    private static async Task<IReadOnlyList<string>> OwnDirectoriesAsync(
        ServerSettings settings, ClusterFlags flags, HostList list, CancellationToken cancel)
        => await new OwnAddress(flags, settings.Address.Host).FindNamedAsync(cancel) is { } host
            && list.Directories.Contains(host)
            ? ServerWords.Folders(list.Directories[host])
            : throw new StartupException(ListedHost.NotListed(list), ExitCode.Usage);

    private static bool PrintPlan(VolumeSurvey survey, ServerSettings settings, ClusterFlags flags, TextWriter output)
    {
        int[] disks = flags.List?.DiskCounts ?? [settings.Folders.Count];
        ClusterLayout usual = settings.Parity.LayoutFor(disks);
        ClusterLayout layout = TakeoverLayout.Adopt(usual, survey.Facts, disks.Sum()) ?? usual;
        double capacity = Math.Max(1, survey.LocalCapacity) / FormatFactor, factor = TakeoverLayout.SizeFactor(layout);
        double coded = survey.LocalBytes * factor / capacity, used = survey.Facts.UsedShare;
        double withCopies = coded + (survey.LocalSmallBytes * (layout.Parity + 1 - factor) / capacity);
        double converted = withCopies <= CopiedShareMax ? withCopies : coded;
        output.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"The drives are {used * 100:0} % full. With the erasure coding {layout.Data}+{layout.Parity}, the converted objects "
            + $"fill about {converted * 100:0} % of them."));
        bool fits = converted <= ConvertedShareMax && used <= ConvertedShareMax;
        if (fits)
        {
            output.WriteLine(used + withCopies <= CopiedShareMax
                ? "A whole copy fits beside MinIO's files, so the objects are copied from the start."
                : "A whole copy does not fit beside MinIO's files. The objects stay in them until 's3d admin migrate reclaim'.");
        }

        return fits;
    }
}
