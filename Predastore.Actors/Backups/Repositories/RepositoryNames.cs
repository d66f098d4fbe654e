using System.Globalization;
using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// The files of a repository. They are immutable: no name is written twice with different content.
/// <code>
/// repository                  marks the location as a repository, and names its format
/// packs/RUN-N                 pieces of objects; a prune may replace it by a compacted packs/RUN-N.XXXXXXXX
/// tables/RUN-rows-N           a file of a layer of the metadata table
/// tables/RUN-places-N         the same for the location table
/// progress/RUN-N              a checkpoint: the TableSet with the table files that an unfinished run has written
/// sizes/RUN                   the PackSizes of a snapshot; see ReusedPacks. No restore needs them
/// claims/RUN                  the run is about to write its manifest
/// snapshots/RUN               the SnapshotManifest, written last
/// pins/RUN                    a prune keeps this snapshot; see SnapshotPins
/// owners/TOKEN                which copy of the cluster runs the schedule; see RepositoryOwner. A token looks like a RUN
/// verified-RUN.TIME.RESULT    the last verification of a snapshot; see VerificationRecords
///
/// RUN = the number of the newest snapshot + 1, a hyphen, and 16 random hex digits
/// </code>
/// </summary>
internal static partial class RepositoryNames
{
    public const string Marker = "repository", Packs = "packs/", Tables = "tables/", Progress = "progress/";
    public const string Claims = "claims/", Snapshots = "snapshots/", Pins = "pins/", Owners = "owners/";
    public const string Verified = "verified-", Sizes = "sizes/";

    public static string NewRun(long number) => $"{number:d6}-{RandomNumberGenerator.GetHexString(16, lowercase: true)}";

    public static bool IsRun(string name) => Run().Match(name) is { Success: true } run && run.Length == name.Length;

    /// <summary>The name of a file without its directory.</summary>
    public static string BaseName(string file) => file[(file.LastIndexOf('/') + 1)..];

    /// <summary>The number of the run that a file or name belongs to; null if no run made it.</summary>
    public static long? NumberOf(string file)
        => Run().Match(BaseName(file)) is { Success: true } run
            ? long.Parse(run.Groups[1].Value, CultureInfo.InvariantCulture)
            : null;

    public static string RunOf(string file) => Run().Match(BaseName(file)).Value;

    /// <summary>The pack that a file holds; null for one that was not finished.</summary>
    public static string? PackOf(string file) => Pack().Match(file) is { Success: true } pack ? pack.Groups[1].Value : null;

    public static string Compacted(string pack) => $"{Packs}{pack}.{RandomNumberGenerator.GetHexString(8, lowercase: true)}";

    public static string TableFile(Layer layer, int file) => $"{Tables}{layer.Name}-{file + 1:d6}";

    public static IEnumerable<(string Name, TableFile File)> FilesOf(TableSet tables) => tables.Rows.Concat(tables.Locations)
        .SelectMany(layer => layer.Files.Select((file, at) => (TableFile(layer, at), file)));

    /// <summary>True if a name cannot lead out of the repository. Names are read from files that may have been altered.</summary>
    public static bool IsPlain(string name)
        => name.Length is > 0 and < 100 && name.All(one => char.IsAsciiLetterOrDigit(one) || one == '-');

    [GeneratedRegex("^([0-9]{6,12})-[0-9a-f]{16}")]
    private static partial Regex Run();

    [GeneratedRegex(@"^packs/([0-9]{6,12}-[0-9a-f]{16}-[0-9]{8})(\.[0-9a-f]{8})?\z")]
    private static partial Regex Pack();
}
