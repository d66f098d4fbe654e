using Predastore.Host.Config;

namespace Predastore.Host.Deployment.Definition;

/// <summary>The settings in a host's own file.</summary>
/// <param name="File">A cluster file, or the file of <c>s3d server --config</c>.</param>
/// <param name="Values">Its settings at the start of the node.</param>
/// <param name="IsIgnored">True for <c>--config</c> on a cluster member, where it would undo every later change.</param>
internal sealed record OwnSettings(string File, SettingValues Values, bool IsIgnored = false)
{
    public bool HasBackup => !IsIgnored && Values.Has(NodeSetting.Backup);

    public static OwnSettings Of(SharedSettings file) => new(file.Source, file.Values());

    /// <summary>What the two files give this host.</summary>
    public SettingValues Over(SharedSettings shared) => IsIgnored ? shared.Values() : Values.Over(shared.Values());

    /// <summary>The shared settings that do not apply on this host. The absence of a backup schedule counts as one.</summary>
    public IEnumerable<string> Overridden(SharedSettings shared)
    {
        SettingEntry[] merged = [.. Over(shared).ToTables().Entries], common = [.. shared.Entries()];
        return common.Except(merged).Concat(merged.Except(common).Where(entry => entry.Table == NodeSetting.Backup.Table))
            .Select(entry => entry.Table == NodeSetting.S3.Table ? entry.Name : $"[{entry.Table}]").Distinct();
    }

    /// <summary>Null unless an ignored file has a setting that the shared settings lack.</summary>
    public string? Warning(SharedSettings shared) => IsIgnored
        && Values.ToTables().Entries.Select(entry => entry.Name).Except(shared.Entries().Select(entry => entry.Name))
            .FirstOrDefault() is { } name
        ? $"{name} in {File} has no effect, because a cluster member ignores --config: remove that option, and use "
            + "'s3d admin settings set' or 's3d admin backup schedule'"
        : null;
}
