using Predastore.Host.Config;

namespace Predastore.Host.Deployment.Definition;

/// <summary>The settings in a host's own file.</summary>
/// <param name="File">A cluster file, or the file of <c>s3d server --config</c>.</param>
/// <param name="Tables">Its settings at the start of the node.</param>
/// <param name="IsIgnored">True for <c>--config</c> on a cluster member, where it would undo every later change.</param>
internal sealed record OwnSettings(string File, SettingTables Tables, bool IsIgnored = false)
{
    public bool HasBackup => !IsIgnored && Tables["backup", "repository"] is not null;

    public static OwnSettings Of(string text, string file) => new(file, HostSettings.TablesOf(text, file));

    /// <summary>The shared settings that do not apply on this host. The absence of a backup schedule counts as one.</summary>
    public IEnumerable<string> Overridden(SharedSettings shared)
    {
        SettingTables merged = HostSettings.Merge(shared, IsIgnored ? new SettingTables() : Tables), common = shared.Tables();
        return common.Entries.Except(merged.Entries).Concat(merged.Entries.Except(common.Entries).Where(IsBackup))
            .Select(entry => entry.Table == "s3" ? entry.Name : $"[{entry.Table}]").Distinct();

        static bool IsBackup(SettingEntry entry) => entry.Table == "backup";
    }

    /// <summary>Null unless an ignored file has a setting that the shared settings lack.</summary>
    public string? Warning(SharedSettings shared) => IsIgnored
        && Tables.Entries.Select(entry => entry.Name).Except(shared.Tables().Entries.Select(entry => entry.Name))
            .FirstOrDefault() is { } name
        ? $"{name} in {File} has no effect, because a cluster member ignores --config: remove that option, and use "
            + "'s3d admin settings set' or 's3d admin backup schedule'"
        : null;
}
