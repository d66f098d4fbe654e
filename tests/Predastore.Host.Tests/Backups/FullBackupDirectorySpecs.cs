using System.Runtime.Versioning;
using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Features.Backups;
using Predastore.Host.Terminal;
using Xunit;

namespace Predastore.Host.Tests.Backups;

/// <summary>The directory of <c>s3d admin backup --out</c>.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class FullBackupDirectorySpecs
{
    [Fact]
    public async Task Full_backup_should_be_private_and_never_overwrite_a_file()
    {
        const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        using var root = new TempFolder();
        using IRepositoryFiles files = RepositoryLocation.OpenFullBackup(root["2027/monday"], CommandContext.OfProcess(null!));
        await files.WriteAsync("data-000001", "first"u8.ToArray(), default);
        await Assert.ThrowsAsync<IOException>(() => files.WriteAsync("data-000001", "second"u8.ToArray(), default));

        string file = Assert.Single(Directory.GetFiles(root["2027/monday"]));
        Assert.Equal(("first", OwnerOnly), (await File.ReadAllTextAsync(file), File.GetUnixFileMode(file)));
        Assert.Equal(OwnerOnly | UnixFileMode.UserExecute, File.GetUnixFileMode(root["2027/monday"]));
        Assert.Equal(Directory.CreateDirectory(root["ordinary"]).UnixFileMode, File.GetUnixFileMode(root["2027"]));
    }
}
