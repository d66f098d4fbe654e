using System.Globalization;
using Predastore.Host.Config;
using Xunit;

namespace Predastore.Host.Tests.Config;

/// <summary><c>[backup]</c> of the cluster file.</summary>
public sealed class BackupTableSpecs
{
    private const string Bucket = "repository = 's3://b/p'\naccess_key_id = 'k'\nsecret_file = 'secret'\n";

    [Theory]
    [InlineData("", "2027-01-31 00:00", "2027-02-01 00:00")]
    [InlineData("at = '02:30'", "2027-01-31 02:29", "2027-01-31 02:30")]
    [InlineData("at = '02:30'\nevery = '6h'", "2027-01-31 20:31", "2027-02-01 02:30")]
    public void Backup_should_be_due_at_fixed_times(string lines, string began, string due)
        => Assert.Equal(Time(due), Read($"repository = 'here'\n{lines}").DueAfter(Time(began)));

    [Fact]
    public void Paths_should_be_relative_to_the_file()
    {
        Assert.Equal("/etc/predastore/here", Read("repository = 'here'").Repository);
        Assert.Equal("/etc/predastore/secret", Read(Bucket + "endpoint = 'https://store.invalid'").SecretFile);
    }

    [Fact]
    public void Hour_should_not_need_two_digits() => Assert.Equal(2, Read("repository = 'here'\nat = '2:00'").At.TotalHours);

    [Theory]
    [InlineData("repository = '~/backups'", "only a shell")]
    [InlineData("repository = '$HOME/backups'", "only a shell")]
    [InlineData("every = '1d'", "'repository' in [backup] is missing")]
    [InlineData("repository = 's3://bucket'", "repository must be")]
    [InlineData("repository = 'ftp://host/folder'", "repository must be")]
    [InlineData("repository = 'here'\nevery = '0m'", "every must be")]
    [InlineData("repository = 'here'\nevery = 'daily'", "every must be")]
    [InlineData("repository = 'here'\nat = '24:00'", "at must be")]
    [InlineData("repository = 'here'\nkeep_last = 0", "between 1 and")]
    [InlineData("repository = 'here'\nsecret_file = 'secret'", "no effect on a directory")]
    [InlineData(Bucket, "'endpoint' in [backup] is missing")]
    [InlineData(Bucket + "endpoint = 'http://store.invalid'", "only on loopback")]
    [InlineData(Bucket + "secret = 'in clear'", "unknown key")]
    public void Mistake_should_be_named(string lines, string words)
        => Assert.Contains(words, Assert.Throws<ClusterFileException>(() => Read(lines)).Message);

    private static DateTimeOffset Time(string text) => DateTimeOffset.Parse(text + "Z", CultureInfo.InvariantCulture);

    private static BackupTable Read(string lines)
        => BackupTable.Of(SettingsFile.Parse($"[backup]\n{lines}", "/etc/predastore/cluster.toml").Checked())!;
}
