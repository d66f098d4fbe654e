using System.Text.RegularExpressions;
using Predastore.Host.Config;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Admin.SharedSettings;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>Runs commands for <see cref="ServerHosts"/> with the program under test, each in a process of its own.</summary>
internal static class HostCommands
{
    /// <summary>Runs a command that has to succeed, and returns its output.</summary>
    public static async Task<string> RunAsync(this ServerHosts hosts, params string[] words)
    {
        CommandResult result = await S3dProcess.RunAsync(words, hosts.Variables);
        Assert.True(result.ExitCode == 0, result.Output + result.Error + hosts.Tails);
        return result.Output.Trim();
    }

    /// <summary>Runs a command that asks a host.</summary>
    public static Task<CommandResult> TryAsync(this ServerHosts hosts, int host, params string[] words)
        => S3dProcess.RunAsync([.. words, .. hosts.Admin.TargetOf(host)], hosts.Variables);

    public static Task<string> AdminAsync(this ServerHosts hosts, int host, params string[] words)
        => hosts.RunAsync(["admin", .. words, .. hosts.Admin.TargetOf(host)]);

    /// <summary>Says that the master key is saved, which allows backups and ends the warning.</summary>
    public static Task ConfirmKeyAsync(this ServerHosts hosts) => Wait.UntilAsync(
        async () =>
        {
            try
            {
                MasterKeyList list = await hosts.Admin.CallAsync(MasterKeyActions.List, new());
                await hosts.Admin.CallAsync(SettingsActions.ConfirmSaved, new([.. list.Keys.Select(key => key.Id)]));
                return true;
            }
            catch (StartupException error) when (error.Message.Contains("upgrade is not finished", StringComparison.Ordinal))
            {
                // A new store serves before it has raised its feature level.
                return false;
            }
        },
        ServerHosts.Limit, "the master key is confirmed");

    /// <summary>Starts a host that must exit with a message, and must not get the master key.</summary>
    public static async Task RefusedAsync(
        this ServerHosts hosts, int host, string[] words, string message, Dictionary<string, string>? variables = null)
    {
        hosts.Start(host, words, variables);
        Assert.Contains(message, await hosts.FailureAsync(host));
        Assert.False(File.Exists(hosts.Own(host, "master.key")));
    }

    /// <summary>Waits until a host ends by itself with an error, and returns its last lines.</summary>
    public static async Task<string> FailureAsync(this ServerHosts hosts, int host)
    {
        await hosts[host].WaitForExitAsync();
        Assert.True(hosts[host].ExitCode != 0, hosts[host].Tail);
        return hosts[host].Tail;
    }

    /// <summary>Issues a replication key at the target, and enters it at the source as the remote "dr".</summary>
    public static async Task ConnectAsync(
        this ServerHosts hosts, int source, int target, string[] acceptOptions, params string[] setOptions)
    {
        string key = await hosts.AdminAsync(target, ["remote", "accept", "--name", "main", .. acceptOptions]);
        await File.WriteAllTextAsync(hosts.PathOf("secret"), Regex.Match(key, @"Secret: (\S+)").Groups[1].Value);
        await hosts.AdminAsync(source,
        [
            "remote", "set", "--name", "dr", "--address", hosts.Url(target), "--plain-http",
            "--key-id", Regex.Match(key, @"LINK-\w+").Value, "--secret-file", hosts.PathOf("secret"), .. setOptions,
        ]);
    }
}
