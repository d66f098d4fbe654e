using Predastore.Host.Config;

namespace Predastore.Host.Deployment.Members;

/// <summary>Finds the shared settings that the flags and variables of a node keep from applying. Pure.</summary>
internal static class SettingOverrides
{
    /// <summary>Each flag or variable, by the name of the setting that it overrides.</summary>
    /// <param name="running">The values of the node.</param>
    /// <param name="shared">The shared settings, with the paths of that node.</param>
    public static Dictionary<string, string> Of(SettingValues running, SettingValues shared) => (
        from row in shared.Rows
        let given = OverrideOf(row, running, shared)
        where given is not null and not GivenInFile && (given.IsFlag || given.Source.All(IsOfVariable))
        select KeyValuePair.Create(row.Name, given.Source)).ToDictionary();

    // The domains of a variable are added to the shared ones.
    private static Given? OverrideOf(SettingRow row, SettingValues running, SettingValues shared)
    {
        if (row == NodeSetting.MetricsBind || row == NodeSetting.MetricsPort)
        {
            return MetricsAddress.Find(running, "") == MetricsAddress.Find(shared, "") ? null
                : running.SourceOf(NodeSetting.MetricsListen);
        }

        return row == NodeSetting.Domains || SettingRow.Show(running.ValueOf(row)) == SettingRow.Show(shared.ValueOf(row))
            ? null
            : running.SourceOf(row);
    }

    // The source of a default is a phrase.
    private static bool IsOfVariable(char letter)
        => char.IsAsciiLetterUpper(letter) || char.IsAsciiDigit(letter) || letter is '_';
}
