using Predastore.Shards.Disk;

namespace Predastore.Testing.Disk;

public static class DiskFormatting
{
    /// <summary>Creates a directory with its parents, and gives it an identity file.</summary>
    public static void Format(this IDisk disk, string directory, DiskIdentity identity)
    {
        disk.CreateDurableDirectory(directory);
        IdentityFile.Write(disk, directory, identity);
    }
}
