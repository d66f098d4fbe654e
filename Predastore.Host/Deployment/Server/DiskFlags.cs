using System.Globalization;
using Predastore.Host.Config;
using Predastore.Shards;

namespace Predastore.Host.Deployment.Server;

/// <summary>How the command line or the environment of <c>s3d server</c> wants the directories of this host used.</summary>
/// <param name="MetadataDirectory">Null to keep the metadata in a data directory.</param>
/// <param name="IndexDirectory">Null to keep each index on its disk.</param>
/// <param name="Zone">Null for none.</param>
/// <param name="Weights">By data directory. The empty key stands for all others.</param>
internal sealed record DiskFlags(
    string? MetadataDirectory, string? IndexDirectory, string? Zone, IReadOnlyDictionary<string, int> Weights)
{
    private const int WeightMax = 1000, ZoneCharsMax = 63;

    public static readonly DiskFlags None = new(null, null, null, new Dictionary<string, int>());

    /// <summary>One of the flags that are in use, for messages; null if none is.</summary>
    public string? UsedFlag => MetadataDirectory is null ? LayoutFlag : "--metadata-dir";

    /// <summary>As <see cref="UsedFlag"/>, for the flags that describe data disks.</summary>
    public string? LayoutFlag => this switch
    {
        { IndexDirectory: not null } => "--index-dir",
        { Zone: not null } => "--zone",
        { Weights.Count: > 0 } => "--weight",
        _ => null,
    };

    public static DiskFlags Of(SettingValues given) => new(
        given.Of(ServerSetting.MetadataDirectory), given.Of(ServerSetting.IndexDirectory), given.Of(ServerSetting.Zone),
        given.Of(ServerSetting.Weights));

    public int WeightOf(string directory) => Weights.GetValueOrDefault(directory, Weights.GetValueOrDefault("", 1));

    /// <exception cref="StartupException">The flags do not fit the data directories.</exception>
    public void Require(IReadOnlyList<string> directories)
    {
        if (directories.Count == 0 && LayoutFlag is { } flag)
            throw Wrong($"{flag} applies to data directories, and a witness has none; remove it");
        if (Weights.Keys.Except([.. directories, ""]).FirstOrDefault() is { } unknown)
            throw Wrong($"--weight: {unknown} is not a data directory of this host; write it as in the list of directories");
        foreach (string own in new[] { MetadataDirectory, IndexDirectory }.OfType<string>().Except(directories))
        {
            if (directories.FirstOrDefault(data => LocalPaths.IsWithin(own, data)) is { } outer)
                throw Wrong($"{own} is inside the data directory {outer}; specify {outer} itself, or a directory outside of it");
        }

        static StartupException Wrong(string message) => new(message, ExitCode.Usage);
    }

    public static string DirectoryOf(Given given)
        => Expand(given, given.Text) is [var only] ? only : throw given.Wrong("specify one directory");

    public static string ZoneOf(Given given) => given switch
    {
        { Text.Length: > 0 and <= ZoneCharsMax } when given.Text.All(c => char.IsLetterOrDigit(c) || c is '-' or '_' or '.')
            => CanonicalText.Compose(given.Text),
        _ => throw given.Wrong($"a zone name has 1 to {ZoneCharsMax} letters, digits, '-', '_' and '.'"),
    };

    public static Dictionary<string, int> WeightsOf(Given given)
    {
        Dictionary<string, int> weights = [];
        foreach (string word in given.Words)
        {
            int split = word.LastIndexOf('=');
            if (!int.TryParse(word.AsSpan(split + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int weight)
                || weight is < 1 or > WeightMax)
                throw given.Wrong($"\"{word}\" is not a weight; write N or DIR=N, with N from 1 to {WeightMax}");
            if (!(split < 0 ? [""] : Expand(given, word[..split])).All(directory => weights.TryAdd(directory, weight)))
                throw given.Wrong($"\"{word}\" sets a weight twice; specify one for each directory");
        }

        return weights;
    }

    private static IReadOnlyList<string> Expand(Given given, string word)
    {
        try
        {
            return ServerWords.Folders([word]);
        }
        catch (StartupException error)
        {
            throw given.Wrong(error.Message);
        }
    }
}
