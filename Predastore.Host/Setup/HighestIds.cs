using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Predastore.Host.Config;
using Predastore.Host.Files;

namespace Predastore.Host.Setup;

/// <summary>
/// The highest node number and disk ID that a cluster has used. A cluster never accepts a removed disk ID again, but the ID
/// disappears from the cluster file and from its copies. So the setup directory keeps this record, whose numbers never decrease.
/// </summary>
internal sealed partial record HighestIds(uint Node, uint Disk)
{
    public static readonly HighestIds None = new(0, 0);

    /// <returns><see cref="None"/> if the file is missing, as in a directory that an older version created.</returns>
    /// <exception cref="StartupException">The file is damaged.</exception>
    public static HighestIds Read(string path)
    {
        if (!File.Exists(path))
            return None;
        Match match = Format().Match(File.ReadAllText(path));
        return uint.TryParse(match.Groups[1].Value, CultureInfo.InvariantCulture, out uint node)
            && uint.TryParse(match.Groups[2].Value, CultureInfo.InvariantCulture, out uint disk)
            ? new HighestIds(node, disk)
            : throw new StartupException(
                $"{path} is damaged; it needs the lines 'node = N' and 'disk = N', "
                    + "with the highest node number and disk ID that 's3d admin disk list' shows");
    }

    public HighestIds Including(ClusterFile file)
        => new(Math.Max(Node, file.Nodes.Max()), Math.Max(Disk, file.Storages.Max(disk => disk.Id)));

    public void Write(string path) => PrivateFile.Replace(path, Encoding.UTF8.GetBytes(FormattableString.Invariant(
        $"# The highest node number and disk ID used so far. 's3d grow' assigns higher ones.\nnode = {Node}\ndisk = {Disk}\n")));

    [GeneratedRegex(@"\A(?:#.*\n)*\s*node *= *([0-9]+)\s+disk *= *([0-9]+)\s*\z")]
    private static partial Regex Format();
}
