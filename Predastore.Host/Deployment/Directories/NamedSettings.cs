using Predastore.Host.Config;
using Predastore.Host.Status;

namespace Predastore.Host.Deployment.Directories;

/// <summary>
/// Replaces the names in <c>--node</c> and <c>--new-disk</c> with numbers. Flags are read before the nodes and disks are known,
/// so until then a name has the value 0, which nothing has. Pure.
/// </summary>
internal static class NamedSettings
{
    /// <exception cref="StartupException">The name fits no node, or several.</exception>
    public static SettingValues WithNode(SettingValues values, ClusterNames names)
        => values.SourceOf(FileSetting.Node) is { } given && values.Of(FileSetting.Node) == 0
            ? values.With(FileSetting.Node, new NumberOrName(given.Source, given.Text).NodeAmong(names.Nodes), given.Source)
            : values;

    /// <param name="values">The flags.</param>
    /// <param name="disks">Those of the nodes that are about to start.</param>
    /// <exception cref="StartupException">A name fits no disk, or several.</exception>
    public static SettingValues WithNewDisks(SettingValues values, Func<IEnumerable<Named>> disks)
    {
        if (values.SourceOf(NodeSetting.NewDisks) is not { } given || !values.Of(NodeSetting.NewDisks).Contains(0u))
            return values;
        Named[] own = [.. disks()];
        return values.With(NodeSetting.NewDisks, Array.ConvertAll(given.Words, NumberOf), given.Source);

        // The same command line may have the directory as a relative path.
        uint NumberOf(string word) => word != "" && new NumberOrName(given.Source, word).Number is null
            && own.Where(disk => disk.Name.EndsWith($":{Path.GetFullPath(word).TrimEnd('/')}", StringComparison.Ordinal))
                .ToArray() is [var only]
            ? only.Number
            : new NumberOrName(given.Source, word).DiskAmong(own);
    }
}
