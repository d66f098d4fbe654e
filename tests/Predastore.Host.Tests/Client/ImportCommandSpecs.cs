using System.IO.Compression;
using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Tests.Commands;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Xunit;

namespace Predastore.Host.Tests.Client;

public sealed class ImportCommandSpecs : IDisposable
{
    private readonly CommandRunner _runner = RealDoor.Runner();
    private readonly TempFolder _temp = new();
    private readonly List<ImportRequest> _asked = [];

    public void Dispose()
    {
        _runner.Dispose();
        _temp.Dispose();
    }

    [Fact]
    public async Task Large_archive_should_be_sent_in_parts_and_reported_as_one()
    {
        await using RealDoor door = await StartAsync();
        Assert.Equal(0, await RunAsync(door, "--iam", Archive(users: 120), "--dry-run", "--account", "000000000001"));

        Assert.True(_asked.Count > 1);
        Assert.All(_asked, request => Assert.Equal((true, false, "000000000001"), (request.DryRun, request.Replace, request.Account)));
        Assert.Equal(240, _asked.Sum(request => request.Items.Count));
        string report = _runner.Out.ToString();
        Assert.StartsWith("This is a dry run: nothing has changed.", report, StringComparison.Ordinal);
        Assert.Contains("user (120): user-0, user-1, ", report, StringComparison.Ordinal);
        Assert.Contains("  file groups.json: It is not in the archive", report, StringComparison.Ordinal);
        Assert.DoesNotContain("secret-of", report, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Import_that_stops_should_say_what_is_done_and_how_to_go_on()
    {
        await using RealDoor door = await StartAsync(answers: 1);
        string error = await _runner.FailAsync(ExitCode.Refused, Command(door, "--iam", Archive(users: 120)));

        Assert.Contains("the import stopped after 100 of 240 entries: the group is full. Run the same command again", error, StringComparison.Ordinal);
        Assert.Contains("user (50): user-0, ", _runner.Out.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wrong_archive_should_be_one_line_and_reach_no_node()
    {
        await using RealDoor door = await StartAsync();
        Assert.Contains("give the archive of 'mc admin cluster iam export' with --iam", await _runner.FailAsync(ExitCode.Usage, Command(door)), StringComparison.Ordinal);
        string text = _temp.Write("users.json", "{}");
        Assert.Contains($"{text}: it is JSON, not a zip archive", await _runner.FailAsync(ExitCode.Usage, Command(door, "--buckets", text)), StringComparison.Ordinal);
        Assert.Empty(_asked);
    }

    [Theory]
    [InlineData(1048576)]
    [InlineData(0, "--no-quotas")]
    public async Task Quota_should_be_named_or_wait_for_the_copy(long bytes, params string[] flags)
    {
        using (ZipArchive zip = new(File.Create(_temp["buckets.zip"]), ZipArchiveMode.Create))
        using (Stream to = zip.CreateEntry("full/quota.json").Open())
            to.Write("""{"quota":1048576,"size":0,"rate":0,"requests":0,"quotatype":"hard"}"""u8);
        await using RealDoor door = await StartAsync();
        Assert.Equal(0, await RunAsync(door, ["--buckets", _temp["buckets.zip"], .. flags]));

        Assert.Equal(bytes, Assert.IsType<ImportedBucket>(_asked.Single().Items.Single()).QuotaBytes);
        Assert.Equal(bytes > 0, _runner.Out.ToString().Contains("bucket full: 1,048,576 bytes", StringComparison.Ordinal));
    }

    private static string[] Command(RealDoor door, params string[] flags) => ["admin", "import", "minio", .. flags, "--endpoint", door.Address.ToString(), "--tls-ca", door.CaFile];

    private Task<int> RunAsync(RealDoor door, params string[] flags) => _runner.RunAsync(Command(door, flags));

    // A node that takes whatever it gets, and refuses all that comes after so many requests.
    private Task<RealDoor> StartAsync(int answers = int.MaxValue) => RealDoor.StartAsync(IdentityActions.Import.By(
        (request, _) =>
        {
            if (_asked.Count == answers)
                throw new AdminException(AdminFault.Refused, "the group is full");
            _asked.Add(request);
            return Task.FromResult(new ImportAnswer([.. request.Items.Select(item => ImportResult.Of(item, ImportOutcome.Made))]));
        }));

    private string Archive(int users)
    {
        using ZipArchive zip = new(File.Create(_temp["iam.zip"]), ZipArchiveMode.Create);
        using Stream to = zip.CreateEntry("iam-assets/users.json").Open();
        to.Write(Encoding.UTF8.GetBytes("{" + string.Join(',', Enumerable.Range(0, users).Select(i => $"\"user-{i}\":{{\"secretKey\":\"secret-of-{i}\",\"status\":\"enabled\"}}")) + "}"));
        return _temp["iam.zip"];
    }
}
