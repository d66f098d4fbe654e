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

    /// <exception cref="StartupException">A value is wrong.</exception>
    public static DiskFlags Read(ServerFlags flags, ServerVariables variables)
    {
        IEnumerable<Given> weights = flags.Weights.Count == 0 && variables.Find("S3D_WEIGHT") is { } list
            ? list.Words.Select(word => list with { Text = word })
            : flags.Weights.Select(word => new Given("--weight", word));
        return new DiskFlags(
            DirectoryOf(Pick("--metadata-dir", flags.MetadataDirectory, "S3D_METADATA_DIR")),
            DirectoryOf(Pick("--index-dir", flags.IndexDirectory, "S3D_INDEX_DIR")),
            ZoneOf(Pick("--zone", flags.Zone, "S3D_ZONE")),
            WeightsOf(weights));

        Given? Pick(string flag, string? value, string variable) => value is null ? variables.Find(variable) : new(flag, value);
    }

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

    private static string? DirectoryOf(Given? given) => given is null ? null
        : Expand(given, given.Text) is [var only] ? only : throw given.Wrong("specify one directory");

    private static string? ZoneOf(Given? given) => given switch
    {
        null => null,
        { Text.Length: > 0 and <= ZoneCharsMax } when given.Text.All(c => char.IsLetterOrDigit(c) || c is '-' or '_' or '.')
            => CanonicalText.Compose(given.Text),
        _ => throw given.Wrong($"a zone name has 1 to {ZoneCharsMax} letters, digits, '-', '_' and '.'"),
    };

    private static Dictionary<string, int> WeightsOf(IEnumerable<Given> words)
    {
        Dictionary<string, int> weights = [];
        foreach (Given word in words)
        {
            int split = word.Text.LastIndexOf('=');
            if (!int.TryParse(word.Text.AsSpan(split + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int weight)
                || weight is < 1 or > WeightMax)
                throw word.Wrong($"\"{word.Text}\" is not a weight; write N or DIR=N, with N from 1 to {WeightMax}");
            if (!(split < 0 ? [""] : Expand(word, word.Text[..split])).All(directory => weights.TryAdd(directory, weight)))
                throw word.Wrong($"\"{word.Text}\" sets a weight twice; specify one for each directory");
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
