using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Server;

/// <summary><c>s3d admin settings set</c> loses no setting by accident. Changes of <c>[backup]</c> need no restart.</summary>
public sealed class SettingsCommandSpecs : IDisposable
{
    private const string Show = "admin settings show", Token = "a-secret-token";
    private const int Usage = 2, Refused = 6;

    private readonly OneServer _server = new();

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task Set_should_refuse_a_stale_export_ask_before_it_removes_a_table_and_audit_the_difference()
    {
        await _server.StartAsync(_server["d"]);
        await _server.Hosts.ConfirmKeyAsync();
        await File.WriteAllTextAsync(_server["stale"], await _server.TypeAsync(Show) + "[s3]\n");
        Assert.Contains("+ [backup] every = \"6h\"", await SetAsync($"backup.repository={_server["backups"]} backup.every=6h"));
        string export = await _server.TypeAsync(Show);

        Assert.Contains("undo later changes of [backup] repository", await SetAsync($"--file {_server["stale"]} --yes", Refused));
        await File.WriteAllTextAsync(_server["written"], "[s3]\n");
        Assert.Contains("ends the scheduled backups", await SetAsync($"--file {_server["written"]}", Usage));
        Assert.Contains("- [backup] every", await SetAsync($"--file {_server["written"]} --dry-run"));
        Assert.Contains(
            "access to the files of a host", await _server.TypeAsync("admin settings set --unset backup --dry-run", Refused));
        Assert.Contains("from 1m to 31d", await SetAsync("backup.every=1s", Usage));
        Assert.Equal(export, await _server.TypeAsync(Show));

        // A current export may be applied twice, and be edited again in between.
        await File.WriteAllTextAsync(_server["current"], export.Replace("6h", "3h"));
        Assert.Contains("+ [backup] every = \"3h\"", await SetAsync($"--file {_server["current"]}"));
        Assert.Contains("No setting has changed", await SetAsync($"--file {_server["current"]}"));
        await File.AppendAllTextAsync(_server["current"], "keep_last = 3\n");
        Assert.Contains("+ [backup] keep_last = 3", await SetAsync($"--file {_server["current"]}"));
        Assert.DoesNotContain("exported", await _server.TypeAsync($"{Show} --json"));

        await File.AppendAllTextAsync(_server["stale"], $"[metrics]\nbind = '{_server.Host}'\ntoken = '{Token}'\n");
        Assert.Contains("- [backup] keep_last", await SetAsync($"--file {_server["stale"]} --allow-stale --yes"));
        await _server.WaitForAsync("admin audit --json", "[metrics] token = (hidden)");
        await _server.WaitForAsync("admin audit --json", "- [backup] keep_last = 3");
        Assert.DoesNotContain(Token, await _server.TypeAsync("admin audit --json", exit: null));
    }

    private Task<string> SetAsync(string words, int exit = 0)
        => _server.TypeAsync($"admin settings set {words} --data-dir {_server["d"]}", exit);
}
