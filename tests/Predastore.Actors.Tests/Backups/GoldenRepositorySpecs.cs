using System.Formats.Tar;
using System.IO.Compression;
using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Shards.Crypto;
using Xunit;

namespace Predastore.Actors.Tests.Backups;

/// <summary>
/// A repository that a real <c>s3d server</c> filled. Its first snapshot was pruned, so the two that are left are differences,
/// and one pack is thinned.
/// </summary>
public sealed class GoldenRepositorySpecs : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("repository-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("2", "large 270000, small 10")]
    [InlineData("3", "large 270000, later 5000")]
    public async Task Repository_of_level_three_should_restore(string at, string versions)
    {
        await using (var packed = new GZipStream(
            File.OpenRead(Path.Combine(AppContext.BaseDirectory, "golden", "level-3", "repository.tar.gz")),
                CompressionMode.Decompress))
        {
            await TarFile.ExtractToDirectoryAsync(packed, _root, overwriteFiles: false);
        }

        using var files = new RepositoryDirectory(Path.Combine(_root, "repository"));
        using var masters = new MasterKeys(new MasterKey(await File.ReadAllBytesAsync(Path.Combine(_root, "master.key"))));
        Repository repository = await Repository.OpenAsync(files, default);
        SnapshotManifest manifest = await repository.FindAsync(at, default);
        Assert.Equal(manifest, await repository.FindAsync($"{manifest.Began:yyyy-MM-dd'T'HH:mm:ss}Z", default));
        Assert.Empty(await new RepositoryCheck(repository).FaultsAsync(manifest.Name, default));

        var snapshot = new OpenSnapshot(
            repository, manifest, RowsKey.Derive(masters, manifest.Tables.MasterKey, manifest.Tables.Salt.Span)!);
        using SnapshotFile rows = await snapshot.FetchAsync(new MemoryStream(), default);
        await using IBackupData data = snapshot.Data(Assert.Fail, _ => { }, default);
        var tables = new BackupRows(rows);
        Assert.Empty((await TrialRestore.RunAsync(tables, data, masters, default)).Versions(tables));
        using var objects = new SnapshotObjects(snapshot);
        List<VersionRow> found = await objects.FindAsync(new ObjectSelection("gold", null, "", "gold", false), default)
            .Select(head => head.Version).ToListAsync();
        Assert.Equal(versions, string.Join(", ", found.Select(row => $"{row.Key} {row.Size}")));
    }
}
