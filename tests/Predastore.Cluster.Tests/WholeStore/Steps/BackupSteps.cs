using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps that make backups, and restore objects or the metadata.</summary>
internal static class BackupSteps
{
    public static readonly Operation[] All =
    [
        new("backup", 2, BackUpAsync) { Seconds = 1 },
        new("recovery passphrase", 1, SetPassphraseAsync, "master-key/passphrase") { Seconds = 2, NeedsHealth = true },
        new("restore objects", 2, RestoreAsync, "backup/restore") { Seconds = 1, NeedsHealth = true },
        new("recover metadata", 1, RecoverMetadataAsync, "recovery/resume recovery/release-shards")
        {
            Seconds = 25, NeedsHealth = true, Percent = 20, Fits = deployment => deployment.Peer == PeerRole.None,
        },
    ];

    /// <summary>Returns a new copy of a site's master key. The last release has no export, and never splits the key.</summary>
    public static async Task<string> SaveKeyAsync(Run run, Gateway gateway)
    {
        string copy = run.Machines.Hosts.PathOf($"{Guid.NewGuid():N}.key");
        string directory = gateway.Site.Directories(gateway.Site.Hosts[0])[0], plain = $"{directory}/_predastore/master.key";
        await run.Machines.ShellAsync($"test ! -e {plain} || cp -p {plain} {copy}");
        if (!File.Exists(copy))
            await gateway.CommandAsync("admin", "master-key", "export", "--out", copy, "--data-dir", directory);
        return copy;
    }

    /// <summary>The flags that open the newest backup of the site: its passphrase if it has one, or else a saved key.</summary>
    public static async Task<string[]> KeyFlagsAsync(Run run)
        => (bool?)(await run.Gateway.ReadAdminAsync("master-key/list"))["hasPassphrase"] == true
            ? ["--passphrase-file", PassphraseFile(run)]
            : ["--encryption-key-file", await SaveKeyAsync(run, run.Gateway)];

    public static async Task<bool> BackUpAsync(Run run)
    {
        await MigrationSteps.FinishMigrationsAsync(run);
        await run.Gateway.CommandAsync("admin", "backup", "--repository", run.Site.Repository);
        run.Model.Backup = run.Model.Snapshot();
        if (run.Random.Chance(50))
            await OfflineAsync(
                run, run.Site.Healthy[0], "admin", "backup", "prune", "--repository", run.Site.Repository, "--keep-last", "1");
        return true;
    }

    /// <summary>Runs a command that needs no server, and must succeed.</summary>
    public static async Task OfflineAsync(Run run, Member host, params string[] words)
    {
        CommandResult result = await run.Site.ShellAsync(host, words);
        string text = $"s3d {string.Join(' ', words)} exited with {result.ExitCode}: {result.Output}{result.Error}";
        run.Log(text);
        Finding.Unless(result.ExitCode == 0, "a command failed without a fault", () => text);
    }

    public static async Task KillAllAsync(Site site)
    {
        site.Trouble.Disturb(Fault.DriveSeconds);
        await Task.WhenAll(site.Hosts.Select(host => site.StopAsync(host, isOrderly: false)));
    }

    /// <summary>Starts the hosts after a recovery, and resumes the jobs.</summary>
    public static async Task ResumeAsync(Run run)
    {
        foreach (Member host in run.Site.Hosts)
            await run.Site.StartAsync(host);
        await run.Gateway.ReadyAsync();
        await run.Gateway.AdminAsync(run.Minio is null ? "recovery resume" : "recovery resume --migrations");
        await run.Gateway.HealAsync();
        await run.VerifyAsync();
    }

    private static string PassphraseFile(Run run) => $"{run.Site.Repository}.passphrase";

    private static async Task<bool> SetPassphraseAsync(Run run)
    {
        if (run.Site.IsBeforeUpgrade)
            return false;
        await File.WriteAllTextAsync(PassphraseFile(run), run.Model.NewName("a recovery passphrase "));
        await run.Gateway.CommandAsync(
            "admin", "master-key", "passphrase", "--passphrase-file", PassphraseFile(run),
            "--data-dir", run.Site.Directories(run.Site.Hosts[0])[0]);
        return true;
    }

    private static async Task<bool> RestoreAsync(Run run)
    {
        if (run.Random.Any(run.Model.Backup?.Where(one => !one.Keys.IsEmpty) ?? []) is not { } saved
            || run.Model.Buckets.Count >= BucketSteps.BucketsMax)
            return false;
        string name = run.Model.NewName("restored");
        await run.Gateway.CommandAsync(
            "restore", "object", "--from", run.Site.Repository, "--bucket", saved.Name, "--all", "--to", name, "--create-bucket");
        if (await run.Observer.DifferenceAsync(saved, name, comparesSettings: false) is { } difference)
            throw new Finding("a restore has the wrong result", difference);
        await RewindSteps.AdoptAsync(run, name, saved);
        return true;
    }

    // A single server loses its replica and its mirrors. A cluster is recovered from one host, as after the loss of its quorum.
    private static async Task<bool> RecoverMetadataAsync(Run run)
    {
        await run.QuiesceAsync();
        // The copies of the metadata on the data disks lag by about a second.
        await Task.Delay(TimeSpan.FromSeconds(5));
        await KillAllAsync(run.Site);
        Member host = run.Random.Any(run.Site.Hosts)!;
        string[] directories = run.Site.Directories(host);
        if (!run.Site.IsCluster)
            await run.Machines.ShellAsync(
                string.Concat(directories.Select(one => $"cd {one}/_predastore; rm -rf node-1/db disk/metadata; ")));
        await OfflineAsync(run, host, ["recover", .. directories, .. run.Site.MetadataFlags(host), "--yes"]);
        run.Model.Moments.Clear();
        await ResumeAsync(run);
        await run.Gateway.AdminAsync("recovery release-shards --yes");
        return true;
    }
}
