using System.Globalization;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// A backup repository: the snapshots of one cluster, which share unchanged data. A <i>run</i> is one attempt to add a snapshot.
/// It stores object data as encrypted <i>pieces</i> in <i>packs</i>, and the metadata and the locations of the pieces as two
/// sorted <i>tables</i>. Its <i>manifest</i> commits the snapshot. <see cref="RepositoryNames"/> lists the files.
/// <para>
/// Runs and prunes may overlap or be killed, and an S3 bucket offers no locks. Every file carries the number of its run, and
/// three rules guarantee that each listed snapshot can be restored:
/// </para>
/// <list type="number">
/// <item>A run builds only on the newest snapshot, and on files with a higher number.</item>
/// <item>A prune keeps the newest snapshot, and every file with a higher number.</item>
/// <item>
/// A run writes a claim file, and then its manifest only if no other run has committed. A prune refuses to start while a claim
/// is open.
/// </item>
/// </list>
/// </summary>
public sealed class Repository
{
    private Repository(IRepositoryFiles files) => Files = files;

    /// <summary>The location, as the operator specified it.</summary>
    public string Name => Files.Name;

    internal IRepositoryFiles Files { get; }

    private static ReadOnlySpan<byte> Marker => "Predastore repository of backups, format 1\n"u8;

    /// <summary>True if a location holds a repository of any format.</summary>
    public static async Task<bool> IsAtAsync(IRepositoryFiles files, CancellationToken cancel)
        => await files.ReadAsync(RepositoryNames.Marker, cancel).ConfigureAwait(false) is not null;

    /// <exception cref="RepositoryException">There is no repository, or a newer version has written it.</exception>
    public static async Task<Repository> OpenAsync(IRepositoryFiles files, CancellationToken cancel)
    {
        byte[] marker = await files.ReadAsync(RepositoryNames.Marker, cancel).ConfigureAwait(false)
            ?? throw new RepositoryException($"{files.Name} is not a backup repository; check the location");
        return Marker.SequenceEqual(marker) ? new Repository(files) : throw new RepositoryException(
            $"{files.Name}/{RepositoryNames.Marker} has a format that this version cannot read; install a newer version");
    }

    /// <summary>Opens a repository, or initializes one in an empty location.</summary>
    /// <exception cref="RepositoryException">The location has other files.</exception>
    public static async Task<Repository> CreateAsync(IRepositoryFiles files, CancellationToken cancel)
    {
        // Another run may be initializing the repository right now, so look for the marker after the listing.
        StoredFile? other = await files.ListAsync("", cancel).FirstOrDefaultAsync(
            file => !StrayFiles.IsInPath(file.Name)
                && !file.Name.StartsWith(RepositoryNames.Marker + '~', StringComparison.Ordinal),
            cancel).ConfigureAwait(false);
        if (other is null)
            await files.WriteAsync(RepositoryNames.Marker, Marker.ToArray(), cancel).ConfigureAwait(false);
        else if (!await IsAtAsync(files, cancel).ConfigureAwait(false))
            throw new RepositoryException($"{files.Name} has other files and is not a backup repository; use an empty location");
        return await OpenAsync(files, cancel).ConfigureAwait(false);
    }

    /// <summary>The names of the snapshots, the oldest first.</summary>
    public Task<List<string>> NamesAsync(CancellationToken cancel) => RunsInAsync(RepositoryNames.Snapshots, cancel);

    /// <exception cref="InvalidDataException">The manifest is missing or damaged.</exception>
    public async Task<SnapshotManifest> ManifestAsync(string name, CancellationToken cancel)
    {
        string file = RepositoryNames.Snapshots + name;
        byte[] bytes = await Files.ReadAsync(file, cancel).ConfigureAwait(false) ?? throw Missing(Files, file);
        return ManifestFormat.ReadManifest(bytes) is { } manifest && manifest.Name == name
            ? manifest : throw Damaged(Files, file);
    }

    /// <summary>The snapshot that an <c>--at</c> value selects.</summary>
    /// <param name="at">A name, a number, or a time for the last snapshot that started by then. Null for the newest.</param>
    /// <param name="cancel">Cancels the search.</param>
    /// <exception cref="RepositoryException">No snapshot matches.</exception>
    public async Task<SnapshotManifest> FindAsync(string? at, CancellationToken cancel)
    {
        List<string> names = await NamesAsync(cancel).ConfigureAwait(false);
        if (names.Count == 0)
            throw new RepositoryException($"{Name} has no finished snapshot; run the backup again to resume it");
        string? name = at switch
        {
            null => names[^1],
            _ when long.TryParse(at, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
                => names.FindLast(one => RepositoryNames.NumberOf(one) == number),
            _ => names.Find(one => one == at),
        };
        if (name is not null)
            return await ManifestAsync(name, cancel).ConfigureAwait(false);
        if (at is not null && TimeText.TryParse(at, out DateTimeOffset time))
        {
            foreach (string one in Enumerable.Reverse(names))
            {
                SnapshotManifest manifest = await ManifestAsync(one, cancel).ConfigureAwait(false);
                if (manifest.BeganMs / 1000 <= time.ToUnixTimeSeconds())
                    return manifest;
            }
        }

        throw new RepositoryException($"{Name} has no snapshot at '{at}'; use a number from 's3d admin backup list', "
            + "or a time like 2027-01-31T12:00Z");
    }

    internal static InvalidDataException Missing(IRepositoryFiles files, string file) => new($"{files.Name}/{file} is missing");

    internal static InvalidDataException Damaged(IRepositoryFiles files, string file) => new($"{files.Name}/{file} is damaged");

    internal static long NewestOf(List<string> names) => names.Count == 0 ? 0 : RepositoryNames.NumberOf(names[^1])!.Value;

    /// <summary>The run names among the files of a directory, the lowest number first.</summary>
    internal async Task<List<string>> RunsInAsync(string directory, CancellationToken cancel) =>
    [
        .. (await ListAsync(directory, cancel).ConfigureAwait(false)).Select(file => RepositoryNames.BaseName(file.Name))
            .Where(RepositoryNames.IsRun).OrderBy(RepositoryNames.NumberOf).ThenBy(name => name, StringComparer.Ordinal),
    ];

    /// <summary>Null if the manifest is missing or damaged.</summary>
    internal async Task<SnapshotManifest?> TryManifestAsync(string name, CancellationToken cancel)
        => await Files.ReadAsync(RepositoryNames.Snapshots + name, cancel).ConfigureAwait(false) is { } bytes
            ? ManifestFormat.ReadManifest(bytes) : null;

    /// <summary>The pack files of a snapshot, with their sizes. Empty if that record is missing or damaged.</summary>
    internal async Task<IDictionary<string, long>> PackSizesAsync(string name, CancellationToken cancel)
    {
        byte[]? bytes = await Files.ReadAsync(RepositoryNames.Sizes + name, cancel).ConfigureAwait(false);
        return (ManifestFormat.Read(bytes, PackSizes.Parser) ?? new PackSizes()).Files;
    }

    /// <summary>Writes a marker file, of which only the name matters.</summary>
    internal Task MarkAsync(string file, CancellationToken cancel)
        => Files.WriteAsync(file, "\n"u8.ToArray(), cancel);

    internal void RequireCluster(SnapshotManifest? newest, string clusterId)
    {
        if (newest is not null && newest.ClusterId != clusterId)
            throw new RepositoryException($"{Name} belongs to another cluster ({newest.ClusterId}); use another location");
    }

    internal ValueTask<List<StoredFile>> ListAsync(string prefix, CancellationToken cancel)
        => Files.ListAsync(prefix, cancel).Where(file => !StrayFiles.IsInPath(file.Name)).ToListAsync(cancel);
}
