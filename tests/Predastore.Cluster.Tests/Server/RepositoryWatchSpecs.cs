using System.Text;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Server;

/// <summary>A schedule whose backups would not help has a problem, also between backups.</summary>
public sealed class RepositoryWatchSpecs : OneServerSpecs
{
    private const string Status = "admin backup status";

    [Fact]
    public async Task Repository_on_the_data_drive_or_inside_the_store_should_be_a_problem()
    {
        _server.Variables["S3D_BUCKETS"] = "self";
        await StartAsync(_server["beside"]);
        await ProblemAsync("backup-exposed", "on the same drive as the data");
        Assert.Contains("on the same drive as the data", await _server.TypeAsync(Status, 1));
        Assert.Contains("on the same drive", await _server.TypeAsync($"admin backup --out {_server["full"]}"));

        Administrator.Replace(_server["secret"], Encoding.UTF8.GetBytes(OneServer.Password));
        await ScheduleAsync($"s3://self/store --repository-endpoint {_server.Url} --repository-key-id {OneServer.User} "
            + $"--repository-secret-file {_server["secret"]}");
        await ProblemAsync("backup-exposed", "its bucket self is in the store");
    }

    [Fact]
    public async Task Vanished_or_damaged_backup_should_be_a_problem_until_it_is_repaired()
    {
        _server.Hosts.PutOnOtherDrive("nas");
        string repository = _server["nas/store"];
        await StartAsync(repository);
        await _server.WaitForAsync(Status, "The last good backup is from");
        Directory.Move(repository, _server["nas/moved"]);
        await ProblemAsync("backup-failed", "the repository is gone");

        Directory.Move(_server["nas/moved"], repository);
        string table = Directory.GetFiles(Path.Combine(repository, "tables"))[0];
        await File.WriteAllBytesAsync(table, new byte[new FileInfo(table).Length]);
        await _server.TypeAsync("admin backup verify", 1);
        await ProblemAsync("backup-failed", "snapshot 1 was found damaged");
        await _server.TypeAsync(Status, 1);

        await _server.TypeAsync("admin backup --copy-all");
        await _server.TypeAsync("admin backup verify --at 2");
        await _server.WaitForAsync("status", "health: ok");
        await _server.TypeAsync(Status);
    }

    private async Task StartAsync(string repository)
    {
        await _server.StartAsync(_server["d"]);
        await _server.Hosts.ConfirmKeyAsync();
        await ScheduleAsync(repository);
    }

    private Task<string> ScheduleAsync(string repository)
        => _server.TypeAsync($"admin backup schedule --every 31d --data-dir {_server["d"]} --repository {repository}");

    private async Task ProblemAsync(string code, string words) => await _server.Hosts.StatusAsync(
        1, status => status is { Health: "warning", Problems: [var only] } && only.Code == code && only.Message.Contains(words));
}
