using Google.Protobuf;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Restores;

/// <summary>
/// Lets a node restore objects from a snapshot whose master key it no longer has. The command has the old key and the current
/// one, and wraps the snapshot's bucket keys again. So no plain key is sent, and no key file of a node changes.
/// </summary>
/// <param name="saved">The operator's keys.</param>
/// <param name="currentId">The key that the cluster uses now.</param>
internal sealed class SnapshotKeys(MasterKeys saved, string currentId)
{
    private readonly MasterKey _current = saved.All.FirstOrDefault(key => MasterKey.NameOf(key.Id) == currentId)
        ?? throw new StartupException($"the key files lack the current master key {currentId}; add the file that the last "
            + "rotation saved with another --encryption-key-file", ExitCode.Usage);

    /// <exception cref="StartupException">The key of the snapshot is missing.</exception>
    public OpenSnapshot Open(Repository repository, SnapshotManifest manifest) => RestoreSource.Open(repository, manifest, saved);

    /// <summary>A copy of a bucket with its keys under the current master key, as far as they can be unwrapped.</summary>
    /// <exception cref="InvalidDataException">A key is damaged.</exception>
    public BucketRow Rewrap(BucketRow original)
    {
        BucketRow bucket = original.Clone();
        foreach (WrappedKey key in bucket.Keys)
        {
            try
            {
                key.Blob = ByteString.CopyFrom(saved.WrapAnew(key.Blob.Span, _current));
            }
            catch (KeyUnwrapException error) when (error.Failure != KeyUnwrapFailure.UnknownKey)
            {
                throw new InvalidDataException($"the snapshot has a damaged key of {bucket.Name}; try another --at", error);
            }
            catch (KeyUnwrapException)
            {
                // The snapshot was made during a rotation. If the node lacks that key too, its response names it.
            }
        }

        return bucket;
    }
}
