using Predastore.Host.Commands;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Host.Tests.Backups;

/// <summary>The subcommands of <c>s3d restore</c>, and the flag combinations that they stand for. '@' is a directory.</summary>
public sealed class RestoreCommandSpecs : FolderSpecs
{
    [Theory]
    [InlineData("server --from @/backup @/d1 @/d2", "--from @/backup --server @/d1 @/d2", "backup does not exist")]
    [InlineData("server @/d1 --from @/backup --at 3", "--from @/backup --at 3 --server @/d1", "has no backup.json")]
    [InlineData("node -c @/no.toml --node 1 --from @/backup", "-c @/no.toml --node 1 --from @/backup", "no.toml")]
    [InlineData("metadata --node 1 --out @/db --from @/a @/b", "--node 1 --out @/db --from @/a @/b", "a does not exist")]
    [InlineData("metadata --node 1 --out @/db --from node", "--node 1 --out @/db --from node", "node does not exist")]
    [InlineData("from-disks --yes --server @/d1", "--from-disks --accept-loss --server @/d1", "no usable copy")]
    [InlineData("from-disks --server @/d1 --copy x", "--from-disks --server @/d1 --copy x", "--copy x is neither")]
    [InlineData("list-copies --server @/d1", "--from-disks --list --server @/d1", "have no copy")]
    public async Task Subcommand_should_do_the_same_as_its_flag_combination(string subcommand, string flags, string expected)
    {
        (int exitCode, string text) = await RunAsync(subcommand);

        Assert.Contains(expected, text);
        Assert.Equal((exitCode, text), await RunAsync(flags));
    }

    [Theory]
    [InlineData("", "choose a subcommand")]
    [InlineData("server --from @/backup", "server")]
    [InlineData("server @/d1", "--from")]
    [InlineData("server @/d1 --from @/backup --node 1", "'s3d restore server' has no flag --node")]
    [InlineData("node --node 1 --from @/backup", "--config")]
    [InlineData("metadata --skip-verify --node 1 --out @/db --from @/backup", "--skip-verify")]
    [InlineData("from-disks", "either --server")]
    [InlineData("from-disks --at 3 --server @/d1", "--at")]
    [InlineData("--at 3 server @/d1 --from @/backup", "put --at after 's3d restore server'")]
    [InlineData("", "give either the directories", "recover")]
    [InlineData("@/d1 --config @/c.toml --node 1", "give either the directories", "recover")]
    [InlineData("@/d1 --force", "has no flag --force", "recover")]
    [InlineData("@/d1 --tls-ca @/ca", "need --config", "recover")]
    [InlineData("@/d1 --at 3", "--at needs a backup", "recover")]
    [InlineData("@/d1 --yes", "hold no store", "recover")]
    [InlineData("@/d1 --from @/typo", "typo is not a backup", "recover")]
    public async Task Wrong_flag_should_be_refused_and_change_nothing(string line, string expected, string command = "restore")
    {
        (int exitCode, string text) = await RunAsync(line, command);

        Assert.Contains(expected, text);
        Assert.Equal((int)ExitCode.Usage, exitCode);
        Assert.Empty(Directory.GetFileSystemEntries(Temp.Path));
    }

    // The restore fails at its first argument, so it never opens the relative paths.
    [Theory]
    [InlineData("--node 1 --out @/db --from @/a metadata", "a does not exist")]
    [InlineData("--from @/a node server --node 1 --out @/db", "a does not exist")]
    [InlineData("--from @/a from-disks list-copies --node 1 --out @/db", "a does not exist")]
    [InlineData("--from @/a --node 1 --server @/d1 server", "--server takes no --node")]
    [InlineData("--from-disks --server @/d1 node metadata --node 1", "--server takes no --node")]
    public async Task Flag_combination_should_take_a_directory_that_is_named_like_a_subcommand(string line, string expected)
        => Assert.Contains(expected, (await RunAsync(line)).Text);

    private async Task<(int ExitCode, string Text)> RunAsync(string line, string command = "restore")
    {
        using var output = new StringWriter();
        string[] words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        int exitCode = await CommandLine.RunAsync(
            [command, .. words.Select(word => word.Replace("@", Temp.Path, StringComparison.Ordinal))],
            CommandContext.OfProcess(null!) with { In = TextReader.Null, Out = output, Error = output, Environment = _ => null });
        return (exitCode, output.ToString());
    }
}
