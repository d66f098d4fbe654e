using System.Text.Json;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin.Migration;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>Types the commands of a migration from the remote "old".</summary>
internal sealed class MigrationAdministrator(ServerHosts cluster)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(TestVariables.Number("MOVE_MINUTES", 5));

    public Task EnterAsync(OtherStore store, string? url = null)
        => EnterAsync(url ?? store.Url, store.KeyId, store.Secret, "--region", store.Region);

    public async Task EnterAsync(string url, string key, string secret, params string[] more)
    {
        await File.WriteAllTextAsync(cluster.Files["old.secret"], secret);
        await cluster.Admin.AdminAsync(
        [
            "remote", "set", "--name", "old", "--address", url, "--key-id", key, "--secret-file", cluster.Files["old.secret"],
            "--plain-http", .. more,
        ]);
    }

    public Task<string> RunAsync(string words) => cluster.Admin.AdminAsync(["move", .. words.Split(' '), "--remote", "old"]);

    public Task<CommandResult> TryAsync(string words)
        => cluster.Admin.TryAdminAsync(["move", .. words.Split(' '), "--remote", "old"]);

    /// <summary>Waits until the status of the buckets is as wanted, also while nodes are offline.</summary>
    public async Task<IReadOnlyList<MigratedBucket>> WaitAsync(string what, Func<IReadOnlyList<MigratedBucket>, bool> wanted)
    {
        CommandResult? last = null;
        IReadOnlyList<MigratedBucket> buckets = [];
        try
        {
            await Wait.UntilAsync(HoldsAsync, Limit, what);
            return buckets;
        }
        catch (TimeoutException error)
        {
            throw new TimeoutException($"{error.Message}\n{last}\n{await TryAsync("report")}", error);
        }

        // Each look costs a TLS handshake, so fewer of them leave the CPU to the migration.
        async Task<bool> HoldsAsync()
        {
            await Task.Delay(last is null ? 0 : 200);
            return (last = await TryAsync("status --json")).ExitCode == 0
                && wanted(buckets = JsonSerializer.Deserialize(last.Output, MigrationJson.Default.MigrationStatus)!.Buckets);
        }
    }

    /// <returns>The report.</returns>
    public async Task<MigrationReport> FinishAsync(string flags = "")
    {
        await RunAsync($"finish{flags}");
        await WaitAsync("the end of the move", buckets => buckets.All(bucket => bucket.Phase == "done"));
        return JsonSerializer.Deserialize(await RunAsync("report --json"), MigrationJson.Default.MigrationReport)!;
    }
}
