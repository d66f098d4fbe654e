using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Remotes;

/// <summary>
/// The remote that stands for a MinIO volume during its import. Its row has no path: only the command line of the server names
/// the directory, so neither an admin request nor restored metadata can make a node read local files.
/// </summary>
internal static class VolumeRemote
{
    public const string Name = "minio-volume";

    public const string OnlyAtStart = $"The remote {Name} is a MinIO directory, which is read only by a server that was started "
        + "with 's3d server --import-minio DIR'.";

    private const string Address = "local:minio-volume";

    public static bool Is(RemoteRow row) => row.Address == Address;

    // The state machine and the rotation of the master key expect a wrapped secret in every remote.
    public static RemoteRow NewRow(MasterKeys masters) => new()
    {
        Name = Name,
        Address = Address,
        Secret = masters.WrapSecret("none"u8),
    };
}
