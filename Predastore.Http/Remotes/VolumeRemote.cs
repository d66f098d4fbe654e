using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Minio.Volume;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Remotes;

/// <summary>
/// The remote that stands for MinIO's drives during their import. Its row has no path: only the command line of a server names
/// a directory, so neither an admin request nor restored metadata can make a node read local files.
/// </summary>
internal static class VolumeRemote
{
    public const string Name = "minio-volume";

    public const string OnlyAtStart = $"The remote {Name} stands for MinIO's drives, which are read only by a server that was "
        + "started with 's3d server --import-minio'.";

    private const string Address = "local:minio-volume";

    public static bool Is(RemoteRow row) => row.Address == Address;

    /// <summary>The secret of the row is MinIO's KMS key, so that every node has it, also one that joins later.</summary>
    public static RemoteRow NewRow(MasterKeys masters, MinioKms kms) => new()
    {
        Name = Name,
        Address = Address,
        Secret = masters.WrapSecret(Encoding.UTF8.GetBytes(kms.Name.Length > 0 ? kms.Text : "none")),
    };

    /// <exception cref="KeyUnwrapException">This node lacks the master key of the row.</exception>
    public static MinioKms KmsOf(RemoteRow row, MasterKeys masters)
        => MinioKms.TryParse(Encoding.UTF8.GetString(masters.Unwrap(KeyPurpose.StoredSecret, row.Secret.Span))) ?? MinioKms.None;
}
