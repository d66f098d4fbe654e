using Predastore.Http.Admin.MasterKeys;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Setup;

/// <summary>
/// The copies of the master key in the folder of <c>s3d setup</c>. No node reads them, so nothing else shows that they are
/// outdated before a restore or a new host needs them.
/// </summary>
internal static class SetupKeyFiles
{
    /// <summary>A warning for each key that the cluster needs, and that key files beside a cluster file lack.</summary>
    public static IEnumerable<string> Warnings(string configFile, MasterKeyList? keys)
    {
        var folder = new ClusterFolder(Path.GetDirectoryName(configFile) ?? "");
        List<(string File, string[] Ids)> copies = [];
        foreach (string file in folder.KeyFiles())
        {
            string? unusable = null;
            try
            {
                copies.Add((file, IdsIn(file)));
            }
            catch (MasterKeyException error)
            {
                // On a host the file belongs to the service, and other users may not read it.
                unusable = error.InnerException is UnauthorizedAccessException ? null : error.Message;
            }

            if (unusable is not null)
                yield return unusable;
        }

        foreach (MasterKeyStatus key in keys?.Keys.Where(key => MasterKeyStates.IsNeeded(key.State)) ?? [])
        {
            string[] outdated = [.. copies.Where(copy => !copy.Ids.Contains(key.Id)).Select(copy => copy.File)];
            if (outdated.Length > 0)
            {
                yield return $"The {key.State} master key {key.Id} is missing in {string.Join(", ", outdated)}, and a restore or "
                    + "a new host needs it: replace that copy with the key file of a host. Keep the old key for older backups.";
            }
        }
    }

    private static string[] IdsIn(string file)
    {
        IReadOnlyList<MasterKey> keys = MasterKeyFile.ReadAll(file);
        string[] ids = [.. keys.Select(key => MasterKey.NameOf(key.Id))];
        foreach (MasterKey key in keys)
            key.Dispose();
        return ids;
    }
}
