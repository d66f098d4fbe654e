using System.Globalization;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Many backups of one cluster, which share what has not changed. <see cref="RepositoryNames"/> lists its files. It has no
/// locks. Three rules let runs and prunes work side by side:
/// <list type="number">
/// <item>A run builds only on the newest snapshot, and on files whose number is higher.</item>
/// <item>A prune keeps the newest snapshot, and every file whose number is higher.</item>
/// <item>A run writes its claim, and then its note only if no other run has finished. A prune waits for an open claim.</item>
/// </list>
/// </summary>
public sealed class Repository
{
    private Repository(IRepositoryFiles files) => Files = files;

    /// <summary>As the operator wrote it.</summary>
    public string Name => Files.Name;

    internal IRepositoryFiles Files { get; }

    private static ReadOnlySpan<byte> Marker => "Predastore repository of backups, format 1\n"u8;

    /// <summary>True if a place has a repository, of whatever format.</summary>
    public static async Task<bool> IsAtAsync(IRepositoryFiles files, CancellationToken cancel)
        => await files.ReadAsync(RepositoryNames.Marker, cancel).ConfigureAwait(false) is not null;

    /// <exception cref="RepositoryException">There is none, or it is of a newer program.</exception>
    public static async Task<Repository> OpenAsync(IRepositoryFiles files, CancellationToken cancel)
    {
        byte[] marker = await files.ReadAsync(RepositoryNames.Marker, cancel).ConfigureAwait(false)
            ?? throw new RepositoryException($"{files.Name} is no repository of backups; check the place");
        return Marker.SequenceEqual(marker) ? new Repository(files) : throw new RepositoryException(
            $"{files.Name}/{RepositoryNames.Marker} names a format that this version cannot read; install a newer version");
    }

    /// <summary>Opens a repository, and begins one in an empty place.</summary>
    /// <exception cref="RepositoryException">The place has other files.</exception>
    public static async Task<Repository> CreateAsync(IRepositoryFiles files, CancellationToken cancel)
    {
        // Another run may begin the repository at this moment, so look for the marker after the listing.
        StoredFile? other = await files.ListAsync("", cancel).FirstOrDefaultAsync(
            file => !StrayFiles.IsInPath(file.Name)
                && !file.Name.StartsWith(RepositoryNames.Marker + '~', StringComparison.Ordinal),
            cancel).ConfigureAwait(false);
        if (other is null)
            await files.WriteAsync(RepositoryNames.Marker, Marker.ToArray(), cancel).ConfigureAwait(false);
        else if (!await IsAtAsync(files, cancel).ConfigureAwait(false))
            throw new RepositoryException($"{files.Name} has other files and is no repository; name a new or empty place");
        return await OpenAsync(files, cancel).ConfigureAwait(false);
    }

    /// <summary>The names of the snapshots, the oldest first.</summary>
    public Task<List<string>> NamesAsync(CancellationToken cancel) => RunsInAsync(RepositoryNames.Snapshots, cancel);

    /// <exception cref="InvalidDataException">The note is missing or damaged.</exception>
    public async Task<SnapshotManifest> NoteAsync(string name, CancellationToken cancel)
    {
        string file = RepositoryNames.Snapshots + name;
        byte[] bytes = await Files.ReadAsync(file, cancel).ConfigureAwait(false) ?? throw Missing(Files, file);
        return NoteFormat.ReadNote(bytes) is { } note && note.Name == name ? note : throw Damaged(Files, file);
    }

    /// <summary>The snapshot that an operator means.</summary>
    /// <param name="at">A name, a number, or a time for the last snapshot that began until then. Null for the newest.</param>
    /// <param name="cancel">Ends it.</param>
    /// <exception cref="RepositoryException">There is none.</exception>
    public async Task<SnapshotManifest> FindAsync(string? at, CancellationToken cancel)
    {
        List<string> names = await NamesAsync(cancel).ConfigureAwait(false);
        if (names.Count == 0)
            throw new RepositoryException($"{Name} has no finished snapshot; run the backup again, and it goes on");
        string? name = at is null ? names[^1]
            : long.TryParse(at, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
                ? names.FindLast(one => RepositoryNames.NumberOf(one) == number)
                : names.Find(one => one == at);
        if (name is not null)
            return await NoteAsync(name, cancel).ConfigureAwait(false);
        string[] forms = ["yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ssK"];
        if (DateTimeOffset.TryParseExact(at, forms, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
        {
            foreach (string one in Enumerable.Reverse(names))
            {
                SnapshotManifest note = await NoteAsync(one, cancel).ConfigureAwait(false);
                if (note.BeganMs / 1000 <= time.ToUnixTimeSeconds())
                    return note;
            }
        }

        throw new RepositoryException($"{Name} has no snapshot at '{at}'; give a number that 's3d admin backup list' shows, "
            + "or a time like 2027-01-31T12:00Z");
    }

    internal static InvalidDataException Missing(IRepositoryFiles files, string file) => new($"{files.Name}/{file} is missing");

    internal static InvalidDataException Damaged(IRepositoryFiles files, string file) => new($"{files.Name}/{file} is damaged");

    internal static long NewestOf(List<string> names) => names.Count == 0 ? 0 : RepositoryNames.NumberOf(names[^1])!.Value;

    /// <summary>The names in a folder whose files are named like runs, the lowest number first.</summary>
    internal async Task<List<string>> RunsInAsync(string folder, CancellationToken cancel) =>
    [
        .. (await ListAsync(folder, cancel).ConfigureAwait(false)).Select(file => RepositoryNames.Last(file.Name))
            .Where(RepositoryNames.IsRun).OrderBy(RepositoryNames.NumberOf).ThenBy(name => name, StringComparer.Ordinal),
    ];

    /// <summary>Null if the note is missing or damaged.</summary>
    internal async Task<SnapshotManifest?> TryNoteAsync(string name, CancellationToken cancel)
        => await Files.ReadAsync(RepositoryNames.Snapshots + name, cancel).ConfigureAwait(false) is { } bytes
            ? NoteFormat.ReadNote(bytes) : null;

    /// <summary>Writes a file whose name says everything.</summary>
    internal Task MarkAsync(string file, CancellationToken cancel) => Files.WriteAsync(file, "\n"u8.ToArray(), cancel);

    internal void RequireCluster(SnapshotManifest? newest, string clusterId)
    {
        if (newest is not null && newest.ClusterId != clusterId)
            throw new RepositoryException($"{Name} has the backups of another cluster ({newest.ClusterId}); name another place");
    }

    internal ValueTask<List<StoredFile>> ListAsync(string prefix, CancellationToken cancel)
        => Files.ListAsync(prefix, cancel).Where(file => !StrayFiles.IsInPath(file.Name)).ToListAsync(cancel);
}
