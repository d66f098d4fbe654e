using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;

namespace Predastore.Host.Deployment.Members;

/// <summary>What a revision of the shared settings means for a running node.</summary>
/// <param name="Revision">That revision.</param>
/// <param name="Backup">The schedule, which applies without a restart.</param>
/// <param name="NeedsRestart">True if any other setting differs from those that the node started with.</param>
/// <param name="Warning">For the status.</param>
internal sealed record AppliedSettings(string Revision, BackupTable? Backup, bool NeedsRestart, string? Warning)
{
    public static AppliedSettings Of(MemberRun run, ClusterDefinition definition)
    {
        SharedSettings newest = definition.Settings;
        var started = new AppliedSettings(newest.Revision, run.Options.Cluster.Backup, false, run.Own?.Warning(newest));
        if (newest.Revision == run.Settings.Revision)
            return started;
        bool isUntried = newest.Revision != run.Rejected?.Revision;
        try
        {
            return started with
            {
                Backup = run.Own is { HasBackup: true } ? started.Backup : newest.Parse(definition.Region).Backup,
                NeedsRestart = isUntried && !Others(newest).SetEquals(Others(run.Settings)),
            };
        }
        catch (ClusterFileException)
        {
            // The start reports why they do not work on this host.
            return started with { NeedsRestart = isUntried };
        }

        static HashSet<SettingEntry> Others(SharedSettings settings)
            => [.. settings.Tables().Entries.Where(entry => entry.Table != "backup")];
    }
}
