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
        bool isInUse = newest.Revision == run.Settings.Revision;
        bool isUntried = !isInUse && newest.Revision != run.Rejected?.Revision;
        var applied = new AppliedSettings(newest.Revision, BackupTable.Of(run.Plan.Settings), isUntried, null);
        try
        {
            applied = applied with { Warning = run.Own?.Warning(newest) };
            return isInUse ? applied : applied with
            {
                Backup = run.Own is { HasBackup: true } ? applied.Backup : BackupTable.Of(newest.Values().Checked()),
                NeedsRestart = isUntried && !Others(newest).SetEquals(Others(run.Settings)),
            };
        }
        catch (ClusterFileException)
        {
            // The start reports why they do not work on this host.
            return applied;
        }

        static HashSet<SettingEntry> Others(SharedSettings settings)
            => [.. settings.Entries().Where(entry => entry.Table != NodeSetting.Backup.Table)];
    }
}
